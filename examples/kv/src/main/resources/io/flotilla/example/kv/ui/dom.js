// Requests and elements. Text always goes into text nodes, so stored markup is never interpreted.

export const byId = id => document.getElementById(id);

export function element(tag, properties, ...children) {
  const node = Object.assign(document.createElement(tag), properties);
  node.append(...children);
  return node;
}

export const row = (...cells) =>
  element('tr', {}, ...cells.map(cell => cell instanceof HTMLTableCellElement ? cell : element('td', {}, cell)));

export function notify(text) {
  byId('notice').textContent = text;
  byId('notice').hidden = !text;
}

/** Returns a successful response, or throws an error with its HTTP status. */
export async function request(method, path, parameters, signal) {
  const token = sessionStorage.getItem('token');
  const response = await fetch(`${path}?${new URLSearchParams(parameters)}`, {
    method,
    headers: token ? { Authorization: `Bearer ${token}` } : {},
    signal,
  });
  if (response.ok) return response;
  const { status } = response;
  const { msg, outcome } = await response.json().catch(() => ({}));
  // A proxy's error page says nothing about the outcome.
  const notApplied = msg ? outcome !== 'unknown' : status < 500;
  throw Object.assign(new Error(msg ?? `HTTP status ${status} from a proxy`), { status, notApplied });
}

const send = async (method, path, parameters = {}) =>
  (await request(method, path, parameters, AbortSignal.timeout(20000))).json();

/** Returns the result of a request, or throws an error with its HTTP status. */
export const call = async (method, path, parameters) => (await send(method, path, parameters)).result;

/** A button that asks for confirmation, runs an admin action and reports its result. */
export function action(label, question, path, parameters) {
  const onclick = () => {
    if (!confirm(`${question}?`)) return;
    notify(`${question}: waiting for the answer`);
    return send('POST', path, parameters).then(
      ({ result, msg }) => notify(`${question}: ${result}${msg ? `; ${msg}` : ''}`),
      error => notify(error.notApplied ? `${question} failed: ${error.message}` :
        `${question}: no answer (${error.message}); it may have been applied`));
  };
  return element('button', { onclick, title: question }, label);
}

/** Replaces the children only if the data has changed, so that focus and clicks survive a refresh. */
export function update(parent, data, build) {
  const key = JSON.stringify(data);
  if (parent.shown === key) return;
  parent.shown = key;
  parent.replaceChildren(...build());
}

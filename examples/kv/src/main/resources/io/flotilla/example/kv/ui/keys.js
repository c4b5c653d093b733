// The key browser.
import { byId, call, element, notify, row } from './dom.js';

const PAGE = 10;
const PREVIEW = 60;
let cursor;

function valueOf(item) {
  const text = item.value ?? `base64:${item.valueBase64}`;
  if (text.length <= PREVIEW) return text;
  return element('details', {}, element('summary', {}, `${text.slice(0, PREVIEW)}…`), text);
}

export async function listKeys(prefix = '', after = '') {
  try {
    const page = await call('GET', '/raft/keys', { prefix, after, limit: PAGE });
    byId('keys').replaceChildren(...page.items.map(item => row(item.key, item.revision, valueOf(item))));
    if (!page.items.length) byId('keys').append(row('no keys', '', ''));
    cursor = [prefix, page.next];
    byId('more').disabled = page.next === null;
  } catch (error) {
    notify(`Keys cannot be listed: ${error.message}`);
  }
}

byId('search').onsubmit = event => {
  event.preventDefault();
  listKeys(byId('prefix').value);
};
byId('more').onclick = () => listKeys(...cursor);

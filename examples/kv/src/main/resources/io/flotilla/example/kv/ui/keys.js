// The key browser. It lists a page, watches from that scan until a key changes, and lists it again.
// So a busy prefix costs two scans a second, however many writes it has.
import { byId, call, element, request, row, update } from './dom.js';

const PAGE = 10;
const PREVIEW = 60;
const PAUSE_MS = 500;
const RETRY_MS = 3000;
const SLOW_SCAN_MS = 2000;
const SILENCE_MS = 7000; // a node sends a heartbeat every 2 s
let nextPage;
let listing;
let deadlines = [];

function valueOf(item) {
  const text = item.value ?? `base64:${item.valueBase64}`;
  if (text.length <= PREVIEW) return text;
  return element('details', {}, element('summary', {}, `${text.slice(0, PREVIEW)}…`), text);
}

function formatTtl(ms) {
  const seconds = Math.max(0, Math.ceil(ms / 1000));
  const [size, unit] = [[86400, 'd'], [3600, 'h'], [60, 'm']].find(([size]) => seconds >= 2 * size) ?? [1, 's'];
  return `${Math.floor(seconds / size)}${unit}`;
}

function showTtls() {
  deadlines.forEach((deadline, i) => {
    byId('keys').rows[i].cells[2].textContent = deadline ? formatTtl(deadline - performance.now()) : '';
  });
}

function showPage({ items, next }) {
  update(byId('keys'), items.map(item => [item.key, item.revision]), () =>
    items.length ? items.map(item => row(item.key, item.revision, '', valueOf(item))) : [row('no keys', '', '', '')]);
  deadlines = items.map(item => item.ttlMs && performance.now() + item.ttlMs);
  showTtls();
  byId('more').disabled = next === null;
}

function showNotLive(connection, reason) {
  if (connection === listing) byId('live').textContent = `not live: ${reason}`;
}

/** Returns at the first event. It uses fetch, because EventSource cannot send a token. */
async function awaitChange(prefix, cursor, connection) {
  const giveUp = () => connection.abort(new Error('the node does not answer'));
  let timer = setTimeout(giveUp, SILENCE_MS);
  try {
    const response = await request('GET', '/raft/watch', { prefix, cursor }, connection.signal);
    const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
    byId('live').textContent = 'live';
    for (let text = ''; !/event: (put|delete)\n/.test(text) && !document.hidden;) {
      const { value, done } = await reader.read();
      text = text.slice(-'event: delete'.length) + (value ?? '');
      if (done || text.includes('event: error\n')) return showNotLive(connection, 'reconnecting');
      clearTimeout(timer);
      timer = setTimeout(giveUp, SILENCE_MS);
    }
  } finally {
    clearTimeout(timer);
    connection.abort();
  }
}

export async function listKeys(prefix = '', after = '') {
  listing?.abort();
  const own = listing = new AbortController();
  let pauseMs = PAUSE_MS;
  try {
    // A hidden tab must not hold one of the browser's few connections to the node.
    if (!document.hidden) {
      const slow = setTimeout(() => showNotLive(own, 'waiting for the node'), SLOW_SCAN_MS);
      const page = await call('GET', '/raft/keys', { prefix, after, limit: PAGE }).finally(() => clearTimeout(slow));
      if (own !== listing) return;
      showPage(page);
      nextPage = [prefix, page.next];
      if (!page.cursor) throw new Error('watches are unavailable');
      await awaitChange(prefix, page.cursor, own);
    }
  } catch (error) {
    showNotLive(own, error.message);
    pauseMs = RETRY_MS;
  }
  setTimeout(() => own === listing && listKeys(prefix, after), pauseMs);
}

setInterval(showTtls, 1000);
byId('search').onsubmit = event => {
  event.preventDefault();
  listKeys(byId('prefix').value);
};
byId('more').onclick = () => listKeys(...nextPage);

// The map of groups by node, and the group table. Both cost the same for any number of groups: a canvas, and one page.
import { action, byId, element, row, update } from './dom.js';

const PAGE = 10;
const LAGGING_ENTRIES = 1000;
// Where several groups share a pixel, the later kind wins.
const KINDS = ['follower', 'leader', 'leaving', 'joining', 'lagging', 'failed'];
const colour = kind => getComputedStyle(document.documentElement).getPropertyValue(`--${kind}`);

let groups = [];
let isAdmin = false;
let page = 0;

function kindOf(replica) {
  if (['down', 'lost', 'failed', 'quarantined'].includes(replica.state)) return 'failed';
  if (replica.move) return replica.move;
  if (replica.state === 'missing') return 'failed';
  if (replica.state === 'leader') return 'leader';
  return replica.lag > LAGGING_ENTRIES || replica.state === 'installing' ? 'lagging' : 'follower';
}

export function mapOf(node) {
  const groupAt = event => Math.floor(event.offsetX / event.target.clientWidth * groups.length);
  const canvas = element('canvas', {
    className: 'map',
    onmousemove: event => { canvas.title = `group ${groupAt(event)}`; },
    onclick: event => { byId('filter').value = groupAt(event); showPage(0); },
  });
  canvas.dataset.node = node;
  return canvas;
}

function drawMap(canvas) {
  canvas.width = canvas.clientWidth;
  canvas.height = 1;
  const context = canvas.getContext('2d');
  const step = canvas.width / groups.length;
  const fill = id => context.fillRect(Math.floor(id * step), 0, Math.max(1, Math.floor(step > 6 ? step - 2 : step)), 1);
  const kinds = groups.map(group => {
    const replica = group.replicas.findLast(each => each.node === canvas.dataset.node);
    return replica ? kindOf(replica) : 'none';
  });
  for (const kind of ['none', ...KINDS]) {
    context.fillStyle = colour(kind);
    kinds.forEach((each, id) => each === kind && fill(id));
  }
}

function matches(group, word) {
  if (/^\d+$/.test(word) && group.id === Number(word)) return true;
  if (word === 'leaderless') return !group.leader;
  return group.replicas.some(replica => [replica.node, replica.state, replica.move, kindOf(replica)].includes(word));
}

function replicaOf(group, replica) {
  if (isAdmin && replica.state === 'follower' && !replica.move) {
    return action(replica.node, `Make ${replica.node} the leader of group ${group.id}`, '/raft/transfer',
      { group: group.id, host: replica.node });
  }
  const plain = ['leader', 'follower'].includes(replica.state) && !replica.move;
  return element('span', {}, plain ? replica.node : `${replica.node} (${replica.move || replica.state})`);
}

function showPage(wanted) {
  const words = byId('filter').value.split(/\s+/).filter(Boolean);
  const found = groups.filter(group => words.every(word => matches(group, word)));
  page = Math.max(0, Math.min(wanted, Math.ceil(found.length / PAGE) - 1));
  const shown = found.slice(page * PAGE, (page + 1) * PAGE);
  update(byId('groups'), [shown, isAdmin], () => shown.map(group => row(
    group.id, group.leader || 'none', group.term, group.commitIndex,
    Math.max(0, ...group.replicas.map(replica => replica.lag)),
    element('td', {}, ...group.replicas.map(replica => replicaOf(group, replica))))));
  byId('range').textContent = found.length ? `${page * PAGE + 1}–${page * PAGE + shown.length} of ${found.length}` : 'no match';
  byId('previous').disabled = page === 0;
  byId('next').disabled = (page + 1) * PAGE >= found.length;
}

export function showGroups(all, admin) {
  groups = all;
  isAdmin = admin;
  document.querySelectorAll('canvas.map').forEach(drawMap);
  showPage(page);
}

byId('filter').oninput = () => showPage(0);
byId('previous').onclick = () => showPage(page - 1);
byId('next').onclick = () => showPage(page + 1);

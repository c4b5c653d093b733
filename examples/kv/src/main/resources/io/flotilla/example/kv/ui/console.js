// Polls the node that served the page, and shows the cluster's health and nodes.
import { addSample } from './charts.js';
import { action, byId, call, element, notify, row, update } from './dom.js';
import { mapOf, showGroups } from './groups.js';
import { listKeys } from './keys.js';

const POLL_MS = 1500;
let user;

function showHealth(level, text) {
  Object.assign(byId('health'), { className: level, textContent: text });
}

// A node that is down sends no report.
const versionOf = node => node.report?.version ?? '';

function nodeRow(node) {
  const drained = node.state === 'draining';
  const control = user.role !== 'admin' || !node.report ? '' :
    action(drained ? 'Undrain' : 'Drain', `${drained ? 'Undrain' : 'Drain'} ${node.id}`, '/raft/drain', { host: node.id, undo: drained });
  return row(
    element('span', { title: node.address }, node.id), node.zone, element('td', { className: node.state }, node.state), versionOf(node),
    node.replicas, node.leaders, node.report ? `${Math.round(node.report.diskBytes / 2 ** 20)} MiB` : '', mapOf(node.id), control);
}

function showStatus(status) {
  const level = status.problems[0]?.severity ?? 'ok';
  showHealth(level, { ok: 'healthy', warning: 'warning', error: 'needs attention' }[level]);
  byId('summary').textContent = `${status.deployment} · ${status.nodes.length} nodes · ${status.groups} groups, each on ` +
    `${status.replicas ? `${status.replicas} nodes` : 'every node'} · ${status.moving} moving, ${status.plannedMoves} planned`;
  byId('user').textContent = `${user.name} (${user.role}) on ${status.node}`;
  update(byId('problems'), status.problems, () => status.problems.map(problem => element(
    'li', { className: problem.severity }, element('strong', {}, problem.message), element('span', {}, `To do: ${problem.remedy}`))));
  const shown = status.nodes.map(node => ({ ...node, version: versionOf(node), report: node.report && Math.round(node.report.diskBytes / 2 ** 20) }));
  update(byId('nodes'), shown, () => status.nodes.map(nodeRow));
  addSample(status.nodes);
}

async function poll() {
  try {
    if (!user) {
      user = await call('GET', '/raft/whoami');
      byId('content').hidden = false;
      listKeys();
    }
    const [status, groups] = await Promise.all([call('GET', '/raft/status'), call('GET', '/raft/groups')]);
    showStatus(status);
    showGroups(groups, user.role === 'admin');
  } catch (error) {
    if (error.status === 401) {
      showHealth('warning', 'signed out');
      notify(sessionStorage.getItem('token') ? 'That token is not known.' : '');
      byId('content').hidden = true;
      byId('sign-in').hidden = false;
      return;
    }
    showHealth('error', `this node ${error.status ? 'cannot report the status' : 'does not answer'}: ${error.message}`);
  }
  setTimeout(poll, POLL_MS);
}

byId('sign-in').onsubmit = event => {
  event.preventDefault();
  sessionStorage.setItem('token', byId('token').value.trim());
  location.reload();
};
byId('sign-out').hidden = !sessionStorage.getItem('token');
byId('sign-out').onclick = () => {
  sessionStorage.removeItem('token');
  location.reload();
};
poll();

// Rates and mean latencies, from the differences between the nodes' counters.
import { byId } from './dom.js';

const POINTS = 120;
const STAGES = ['queue', 'fsync', 'replication', 'apply'];
const COLOURS = ['#1f6feb', '#2da44e', '#d97706', '#8c6bd8'];

function chart(id, labels) {
  const box = byId(id);
  const data = [[], ...labels.map(() => [])];
  const value = (plot, shown, series) => (shown ?? data[series].at(-1))?.toFixed(1) ?? '–';
  const plot = new uPlot({
    width: 400,
    height: 170,
    scales: {
      x: { range: () => [Math.min(data[0][0] ?? Infinity, Date.now() / 1000 - 10), Date.now() / 1000] },
      y: { range: (plot, low, high) => [0, high * 1.1 || 1] },
    },
    series: [{}, ...labels.map((label, i) => ({ label, value, stroke: COLOURS[i], width: 2, points: { show: false } }))],
    axes: [{ space: 80, size: 30, values: (plot, ticks) => ticks.map(t => new Date(t * 1000).toLocaleTimeString('en-GB')) }, {}],
  }, data, box);
  new ResizeObserver(() => box.clientWidth && plot.setSize({ width: box.clientWidth, height: 170 })).observe(box);
  return point => {
    data.forEach((series, i) => {
      series.push(point[i]);
      if (series.length > POINTS) series.shift();
    });
    plot.setData(data);
  };
}

const throughput = chart('throughput', ['writes', 'linearizable reads']);
const latency = chart('latency', STAGES);
let previous;

export function addSample(nodes) {
  const now = { time: Date.now() / 1000, counters: new Map(nodes.map(node => [node.id, node.report?.counters])) };
  const before = previous;
  previous = now;
  if (!before) return;
  // A node that was down or has restarted adds nothing.
  const increase = name => nodes.reduce(
    (sum, node) => sum + (Math.max(0, now.counters.get(node.id)?.[name] - before.counters.get(node.id)?.[name]) || 0), 0);
  throughput([now.time, ...['writes', 'reads'].map(name => increase(name) / (now.time - before.time))]);
  latency([now.time, ...STAGES.map(stage => {
    const count = increase(`${stage}_count`);
    return count ? 1000 * increase(`${stage}_seconds`) / count : null;
  })]);
}

import { byId, option, setOption } from './dom.js';
import { trustLinksOf } from './confirm.js';
import * as append from './append.js';
import * as clusterState from './cluster.js';
import * as faults from './faults.js';
import * as logs from './logs.js';
import * as picture from './picture.js';
import * as plots from './plots.js';
import * as streams from './streams.js';
import * as timeline from './timeline.js';
import * as token from './token.js';

const dark = matchMedia('(prefers-color-scheme: dark)');

function theme(chosen) {
  const isDark = chosen ? chosen === 'dark' : dark.matches;
  if (chosen) document.documentElement.dataset.theme = chosen;
  byId('theme').textContent = isDark ? 'Light' : 'Dark';
  plots.recolour();
}

byId('theme').addEventListener('click', () => {
  const next = byId('theme').textContent.toLowerCase();
  localStorage.setItem('replog-theme', next);
  setOption('theme', next);
  theme(next);
});
const chosenTheme = () => option('theme') ?? localStorage.getItem('replog-theme');
dark.addEventListener('change', () => theme(chosenTheme()));
theme(chosenTheme());

/** Present mode shows the cluster, the log and one append in large type, for a projector. */
function present(on) {
  document.documentElement.classList.toggle('present', on);
  byId('present').setAttribute('aria-pressed', String(on));
  byId('linear').checked = on;
  timeline.draw();
  picture.draw();
}

byId('present').addEventListener('click', () => {
  const on = byId('present').getAttribute('aria-pressed') !== 'true';
  setOption('present', on ? '' : null);
  present(on);
});
present(option('present') !== null);

token.start();
clusterState.onCluster(() => trustLinksOf(clusterState.nodes()));
clusterState.onCluster(picture.draw);
timeline.start();
append.start();
logs.start();
logs.onOpen((sequence) => {
  timeline.open(sequence);
  byId('h-timeline').scrollIntoView({ block: 'nearest' });
});
streams.start();
faults.start(picture.draw);
plots.start();
clusterState.start();

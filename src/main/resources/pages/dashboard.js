import { byId, option, setOption } from './dom.js';
import { trustLinksOf } from './confirm.js';
import * as append from './append.js';
import * as clusterState from './cluster.js';
import * as faults from './faults.js';
import * as logs from './logs.js';
import * as picture from './picture.js';
import * as plots from './plots.js';
import * as pools from './pools.js';
import * as storage from './storage.js';
import * as streams from './streams.js';
import * as stuck from './stuck.js';
import * as timeline from './timeline.js';
import * as token from './token.js';
import * as views from './views.js';
import * as workers from './workers.js';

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
function present() {
  const isReplication = views.view() === 'replication';
  const on = isReplication && option('present') !== null;
  byId('present').hidden = !isReplication;
  if (on === document.documentElement.classList.contains('present')) return;
  document.documentElement.classList.toggle('present', on);
  byId('present').setAttribute('aria-pressed', String(on));
  byId('linear').checked = on;
  timeline.draw();
  picture.draw();
}

byId('present').addEventListener('click', () => {
  setOption('present', option('present') === null ? '' : null);
  present();
});
views.onArrival(present);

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
workers.start();
storage.start();
stuck.start();
faults.start(picture.draw);
plots.start();
views.start();
clusterState.start();
pools.start();

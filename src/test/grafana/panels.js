// @ts-check
// Prints what Grafana shows for a namespace, without a Grafana server: one line for each panel of the dashboard's first
// row, and one for the table Nodes. GrafanaTest runs it in target/grafana.
// Arguments: the dashboard's file, the URL of a Prometheus, the Unix time, and the namespaces.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

const grafana = createRequire(import.meta.url)('@grafana/data');
const [file, prometheus, time, ...namespaces] = process.argv.slice(2);
const theme = grafana.createTheme();
const replaceVariables = (text) => text;
const COLOURS = new Map([
  ...['red', 'orange', 'green'].map((name) => [theme.visualization.getColorByName(name), name]),
  [theme.visualization.getColorByName('transparent'), 'plain'],
  ['#00000000', 'plain'],
]);

// Grafana's server registers the standard options, and its editor gives a panel without thresholds these.
const DEFAULT_THRESHOLDS = { mode: 'absolute', steps: [{ color: 'green', value: null }, { color: 'red', value: 80 }] };
const fieldConfigRegistry = new grafana.FieldConfigOptionsRegistry(() => ['unit', 'min', 'decimals', 'noValue', 'thresholds', 'mappings', 'color']
  .map((id) => ({ id, path: id, name: id, process: grafana.identityOverrideProcessor, shouldApply: () => true })));

async function query({ expr }, namespace) {
  const text = expr.replaceAll('$namespace', namespace).replaceAll('${release}', 'replog').replaceAll('$__rate_interval', '2m');
  const answer = await (await fetch(`${prometheus}/api/v1/query`, { method: 'POST', body: new URLSearchParams({ query: text, time }) })).json();
  if (answer.status !== 'success') throw new Error(`${answer.error}: ${text}`);
  return answer.data.result;
}

/** The frames that Grafana's data source makes of an instant query. */
async function frames(target, namespace) {
  return (await query(target, namespace)).map(({ metric, value }) => grafana.toDataFrame({
    refId: target.refId,
    fields: [{
      name: 'Value', type: 'number', values: [Number(value[1])],
      config: { displayNameFromDS: target.legendFormat.replace(/{{(\w+)}}/g, (_, label) => metric[label] ?? '').trim() },
    }],
  }));
}

async function tiles({ targets, fieldConfig: { defaults, overrides }, options }, namespace) {
  const thresholds = structuredClone(defaults.thresholds ?? DEFAULT_THRESHOLDS);
  thresholds.steps[0].value = -Infinity;
  const fieldConfig = { defaults: { color: { mode: 'thresholds' }, ...defaults, thresholds }, overrides };
  const series = (await Promise.all(targets.map((target) => frames(target, namespace)))).flat();
  const data = grafana.applyFieldOverrides({ data: series, fieldConfig, fieldConfigRegistry, replaceVariables, theme });
  const values = grafana.getFieldDisplayValues({ data, fieldConfig, reduceOptions: options.reduceOptions, replaceVariables, theme });
  return values.map(({ display }) => {
    const text = options.textMode === 'name' ? display.title ?? '' : grafana.formattedValueToString(display);
    return `${options.colorMode === 'none' ? 'plain' : COLOURS.get(display.color) ?? display.color} ${text}`;
  });
}

const { panels } = JSON.parse(readFileSync(file, 'utf8'));
for (const namespace of namespaces) {
  for (const panel of panels.filter(({ gridPos }) => gridPos.y === 0)) {
    console.log(`${namespace}/${panel.title}: ${(await tiles(panel, namespace)).join(', ')}`);
  }
  const rows = await query(panels.find(({ title }) => title === 'Nodes').targets[0], namespace);
  console.log(`${namespace}/Nodes: ${rows.map(({ metric, value }) => `${metric.pod} ${value[1] === '1' ? 'up' : 'down'}`).sort().join(', ')}`);
}

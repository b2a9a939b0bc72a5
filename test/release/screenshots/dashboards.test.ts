/**
 * Tests the shipped dashboards on a real Prometheus that scrapes real components under load. Every panel must have data
 * or a no-data text. `DROVER_RECORD=1` writes the screenshots to docs/images.
 */
import { copyFile, mkdtemp, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { basename, join, resolve } from 'node:path';
import { pathToFileURL } from 'node:url';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { DASHBOARDS } from '../../../scripts/observability/files.js';
import { openChromium } from '../../support/chromium.js';
import { startRecorder } from '../../support/recorder.js';
import { servers } from '../../support/servers.js';
import { http, openStack } from '../../support/stack.js';
import { runPlanInLoop, createLoopPlan, RUN_SHAPES } from '../../soak/availability/run-loops.js';
import { startPrometheus, type Prometheus } from './prometheus.js';

/** The fields of a Grafana panel that the test uses. */
interface Panel {
  title: string;
  gridPos: { y: number; h: number };
  targets?: { expr: string; legendFormat: string }[];
  fieldConfig?: { defaults: { noValue?: string } };
}

const LOAD_MS = 90_000;
/** The height of a Grafana grid row, including the gap. */
const ROW_PIXELS = 38;
const PAGE = [
  'test/release/screenshots/dashboard.html',
  'node_modules/uplot/dist/uPlot.iife.min.js',
  'node_modules/uplot/dist/uPlot.min.css',
];

let folder: string;
let prometheus: Prometheus;
let end: number;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'drover-dashboards-'));
  for (const file of PAGE) await copyFile(file, join(folder, basename(file)));
  const { bridge, worker, server } = servers.endpoints.metrics;
  prometheus = await startPrometheus(folder, { bridge: bridge!, worker: worker!, server: server! });
  await load();
  end = Math.floor(Date.now() / 1000);
});
afterAll(async () => {
  await prometheus?.close();
  await rm(folder, { recursive: true, force: true });
});

/** Generates load: runs of four shapes, and runs that fail. */
async function load(): Promise<void> {
  const [stack, recorder] = await Promise.all([openStack('dashboards'), startRecorder()]);
  const over = AbortSignal.timeout(LOAD_MS);
  const loop = { isOver: () => over.aborted, onEnd: () => undefined };
  try {
    await stack.simplePlan('fails', [http('call', 'http://127.0.0.1:1/')]);
    await Promise.all([
      runPlanInLoop(stack, { ...loop, shape: 'calls', plan: 'fails' }),
      ...RUN_SHAPES.map(async (shape) => {
        await createLoopPlan(stack, recorder, shape, shape);
        await runPlanInLoop(stack, { ...loop, shape, plan: shape });
      }),
    ]);
  } finally {
    await Promise.all([stack.close(), recorder.close()]);
  }
}

async function withLines(panel: Panel) {
  const results = (panel.targets ?? []).map(async ({ expr, legendFormat }) =>
    (await prometheus.range(expr.replaceAll('$__rate_interval', '15s'), end)).map(({ metric, values }) => ({
      name:
        legendFormat.replaceAll(/\{\{(\w+)\}\}/g, (_, label: string) => metric[label] ?? `<no ${label}>`) ||
        Object.values(metric).join(' '),
      times: values.map(([time]) => time),
      values: values.map(([, value]) => Number(value)),
    })),
  );
  return {
    ...panel,
    lines: (await Promise.all(results)).flat().filter(({ values }) => values.some(Number.isFinite)),
  };
}

async function takeScreenshot(name: string, url: string, height: number): Promise<void> {
  const file = join(process.env.DROVER_RECORD === '1' ? resolve('docs/images') : folder, `${name}.png`);
  const chromium = await openChromium();
  await chromium.picture(url, file, { width: 1280, height });
  expect((await stat(file)).size, 'the screenshot must not be blank').toBeGreaterThan(50_000);
}

it.each(DASHBOARDS)('$title: each panel has distinctly named series or a no-data text', async ({ uid }) => {
  const shipped = JSON.parse(await readFile(`deploy/observability/dashboards/${uid}.json`, 'utf8')) as {
    panels: Panel[];
  };
  const panels = await Promise.all(shipped.panels.map(withLines));
  for (const { title, fieldConfig, lines } of panels) {
    if (fieldConfig === undefined) continue;
    const names = lines.map(({ name }) => name);
    if (fieldConfig.defaults.noValue === undefined) expect.soft(names, title).not.toEqual([]);
    expect
      .soft(
        names.filter((name, index) => name.includes('<no ') || names.indexOf(name) < index),
        title,
      )
      .toEqual([]);
  }
  await writeFile(join(folder, 'panels.js'), `const PANELS = ${JSON.stringify(panels)};`);
  const rows = Math.max(...panels.map(({ gridPos: { y, h } }) => y + h));
  await takeScreenshot(uid, pathToFileURL(join(folder, 'dashboard.html')).href, (rows + 3) * ROW_PIXELS);
});

it('every alert can be evaluated on the exported metrics, and none fires while the components are healthy', async () => {
  const { data } = (await (await fetch(`${prometheus.url}/api/v1/rules`)).json()) as {
    data: { groups: { rules: { name: string; health: string; state: string }[] }[] };
  };
  const rules = data.groups.flatMap((group) => group.rules);
  // Debian's build has only the classic UI.
  const page = (await fetch(`${prometheus.url}/alerts`)).ok ? 'alerts' : 'classic/alerts';
  await takeScreenshot('drover-alerts', `${prometheus.url}/${page}`, 1550);
  expect(rules.length).toBeGreaterThan(10);
  expect(
    rules.filter(({ health, state }) => health !== 'ok' || state !== 'inactive').map(({ name }) => name),
  ).toEqual([]);
});

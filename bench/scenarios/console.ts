import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { API_VERSION, GROUP } from '../../api/core/group.js';
import { buildMoveDefinitions } from '../../api/plan/application/plans.js';
import { sampleApplication } from '../../api/plan/testing/sample-applications.js';
import { WRITE_HEADER } from '../../components/console/protocol.js';
import type { TypedObject } from '../../kube/object.js';
import { launchChromium } from '../../scripts/chromium.js';
import { startConsole, type ConsoleProcess } from '../../scripts/console-process.js';
import type { Bench, Scenario } from '../lib/bench.js';
import type { Figure } from '../lib/figures.js';
import { readProcessUsage } from '../lib/processes.js';
import { withProgressStep } from '../lib/progress.js';
import { median, percentile } from '../lib/statistics.js';

const UPDATES = 20;
const LOADS = 5;
const ACTIONS_PER_STAGE = 10;
const START = Date.parse('2026-01-01T00:00:00Z');

/** The bridge is stopped and the objects are written directly, so that only the console and the API server work. */
export const consoleScenario: Scenario = {
  name: 'console',
  summary:
    'the web console in Chromium: the Overview, a long list, a large run, live updates, and many sessions',
  sizes: {
    applications: { value: 1000, meaning: 'applications on the Overview' },
    plans: { value: 500, meaning: 'plans in the list' },
    actions: { value: 2000, meaning: 'actions of the large run' },
    executions: { value: 5000, meaning: 'executions that every session lists' },
    sessions: { value: 50, meaning: 'sessions with an open list' },
  },
  needs: 'embedded',
  fresh: true,
  once: true,
  async run(bench) {
    const namespace = await bench.namespace();
    await bench.system.embedded?.stop('bridge');
    await withProgressStep(bench.progress, 'writing plans and executions', () =>
      seedObjects(bench, namespace),
    );
    const site = await startConsole(bench.system.kubeconfig);
    try {
      return [
        ...(await withProgressStep(bench.progress, 'opening pages', () =>
          measurePages(bench, site, namespace),
        )),
        await withProgressStep(bench.progress, 'opening sessions', () => measureSessions(bench, site)),
        await withProgressStep(bench.progress, 'opening the Overview', () =>
          measureOverview(bench, site, namespace),
        ),
      ];
    } finally {
      await site.kill();
    }
  },
};

const repeat = <T>(length: number, build: (index: number) => T): T[] =>
  Array.from({ length }, (_, index) => build(index));

/** A step that took these seconds of the run. */
const succeeded = (from: number, to: number): object => ({
  phase: 'Succeeded',
  startTime: new Date(START + from * 1000).toISOString(),
  completionTime: new Date(START + to * 1000).toISOString(),
});

function buildStatus(actions: number): object {
  const stageStatuses = repeat(Math.ceil(actions / ACTIONS_PER_STAGE), (stage) => {
    const first = stage * ACTIONS_PER_STAGE;
    const times = succeeded(first, first + ACTIONS_PER_STAGE);
    const actionStatuses = repeat(ACTIONS_PER_STAGE, (index) => ({
      name: `call-${index}`,
      type: 'HTTP',
      message: 'POST https://service.example.com/promote returned 200',
      ...succeeded(first + index, first + index + 1),
    }));
    return {
      name: `stage-${stage}`,
      ...times,
      workflowExecutions: [{ workflowRef: { name: 'calls' }, ...times, actionStatuses }],
    };
  });
  return { ...succeeded(0, actions), stageStatuses };
}

async function seedObjects(bench: Bench, namespace: string): Promise<void> {
  const build = (kind: string, name: string, spec: object, status: object): TypedObject => ({
    apiVersion: API_VERSION,
    kind,
    metadata: { name, namespace, uid: randomUUID(), creationTimestamp: '2026-01-01T00:00:00Z' },
    spec,
    status,
  });
  const stages = [{ name: 'stage', workflows: [{ workflowRef: { name: 'calls' } }] }];
  const execution = (name: string, actions: number): TypedObject =>
    build('DRPlanExecution', name, { planRef: 'plan-0', operationType: 'Execute' }, buildStatus(actions));
  await bench.system.embedded?.seedEtcd(
    repeat(bench.size('plans'), (index) => build('DRPlan', `plan-${index}`, { stages }, { phase: 'Ready' })),
  );
  await bench.system.embedded?.seedEtcd(
    repeat(bench.size('executions'), (index) => execution(`run-${index}`, 1)),
  );
  await bench.system.embedded?.seedEtcd([execution('large', bench.size('actions'))]);
  const key = { apiVersion: API_VERSION, kind: 'DRPlanExecution', namespace };
  const isCached = async (): Promise<boolean> =>
    (
      await bench.system.kube.list(key, {
        namespace,
        resourceVersion: '0',
        fieldSelector: 'metadata.name=large',
      })
    ).items.length > 0;
  while (!(await isCached())) await sleep(1000);
}

/** Resolves to the page's time, in Unix milliseconds, at the frame after a selector has matched. */
const whenPainted = (page: Page, selector: string, text = ''): Promise<number> =>
  page.evaluate(`new Promise((resolve) => {
    const check = () => document.querySelector(${JSON.stringify(selector)})?.textContent.includes(${JSON.stringify(text)})
      ? requestAnimationFrame(() => resolve(Date.now())) : requestAnimationFrame(check);
    check();
  })`);

async function withPage<T>(site: ConsoleProcess, use: (page: Page) => Promise<T>): Promise<T> {
  const browser = await launchChromium();
  try {
    const page = await browser.newPage({ viewport: { width: 1440, height: 900 } });
    await page.goto(site.link('/account'));
    await page.locator('.shell').waitFor();
    return await use(page);
  } finally {
    await browser.close();
  }
}

/** The median time from the navigation to the frame that shows the selector. */
async function measureLoad(page: Page, url: string, selector: string): Promise<number> {
  const times: number[] = [];
  while (times.length < LOADS) {
    await page.goto('about:blank');
    const begun = Date.now();
    await page.goto(url);
    times.push((await whenPainted(page, selector)) - begun);
  }
  return median(times);
}

/** Each application has its two plans, which the Overview must not wait for. */
async function measureOverview(bench: Bench, site: ConsoleProcess, namespace: string): Promise<Figure> {
  const objects = repeat(bench.size('applications'), (index) => {
    const sample = sampleApplication(`app-${index}`);
    const application = { ...sample, metadata: { ...sample.metadata, namespace } };
    const { plans } = buildMoveDefinitions(application);
    return [application, ...plans].map((one) => ({
      ...one,
      metadata: { ...one.metadata, uid: randomUUID() },
    }));
  });
  await bench.system.embedded?.seedEtcd(objects.flat() as TypedObject[]);
  const value = await withPage(site, (page) => measureLoad(page, site.url, '.list a'));
  return { name: 'Overview painted', value, unit: 'ms', better: 'lower' };
}

const measurePages = (bench: Bench, site: ConsoleProcess, namespace: string): Promise<Figure[]> =>
  withPage(site, async (page) => {
    const load = (path: string, selector: string): Promise<number> =>
      measureLoad(page, site.url + path, selector);
    const runs = `/objects/${GROUP}/drplanexecutions/${namespace}`;
    const list = await load(`/lists/${GROUP}/drplans`, '.list a');
    await load(`${runs}/run-0`, '.timeline li');
    const small = await measureUpdates(bench, page, { namespace, name: 'run-0' });
    const painted = await load(`${runs}/large`, '.timeline li');
    const large = await measureUpdates(bench, page, { namespace, name: 'large' });
    const figures = {
      'list shown': list,
      'large run painted': painted,
      'large run, page time per update': large.busyMs,
      'status write to screen, p95': percentile(small.delays, 95),
      'large run, status write to screen, p95': percentile(large.delays, 95),
    };
    return Object.entries(figures).map(([name, value]) => ({ name, value, unit: 'ms', better: 'lower' }));
  });

/** `busyMs` is the time that the page's main thread spends on one update. */
async function measureUpdates(
  bench: Bench,
  page: Page,
  key: { namespace: string; name: string },
): Promise<{ delays: number[]; busyMs: number }> {
  const session = await page.context().newCDPSession(page);
  await session.send('Performance.enable');
  const readBusyMs = async (): Promise<number> =>
    1000 *
    ((await session.send('Performance.getMetrics')).metrics.find(({ name }) => name === 'TaskDuration')
      ?.value ?? NaN);
  const before = await readBusyMs();
  const delays: number[] = [];
  while (delays.length < UPDATES) {
    const value = `update-${delays.length}.`;
    const painted = whenPainted(page, 'main', value);
    const patch = ['/status/message', '/status/stageStatuses/0/message'].map((path) => ({
      op: 'add',
      path,
      value,
    }));
    await bench.system.kube.patch({ apiVersion: API_VERSION, kind: 'DRPlanExecution', ...key }, patch, {
      kind: 'json',
      subresource: 'status',
    });
    const written = Date.now();
    delays.push(Math.max(0, (await painted) - written));
  }
  return { delays, busyMs: ((await readBusyMs()) - before) / UPDATES };
}

/** Opens the sessions one after another, and keeps their streams open. */
async function measureSessions(bench: Bench, site: ConsoleProcess): Promise<Figure> {
  const stop = new AbortController();
  const readers: object[] = [];
  try {
    while (readers.length < bench.size('sessions')) {
      const headers = { origin: site.url, 'content-type': 'application/json', [WRITE_HEADER]: '1' };
      const body = JSON.stringify({ code: site.link().split('#code=')[1] });
      const signedIn = await fetch(`${site.url}/api/sign-in/link`, { method: 'POST', headers, body });
      const cookie = signedIn.headers.getSetCookie()[0]?.split(';')[0] ?? '';
      const stream = await fetch(`${site.url}/api/stream?topic=list/${GROUP}/drplanexecutions//`, {
        headers: { cookie },
        signal: stop.signal,
      });
      const reader = stream.body!.pipeThrough(new TextDecoderStream()).getReader();
      for (let text = ''; !/"snapshot".*\n\n/.test(text);) {
        const { done, value } = await reader.read();
        if (done) throw new Error(`a stream ended without a list: ${text.slice(0, 200)}`);
        text += value;
      }
      readers.push(reader);
    }
    const value = (await readProcessUsage(site.pid()))?.peakMiB ?? NaN;
    return { name: 'peak memory of the server', value, unit: 'MiB', better: 'lower' };
  } finally {
    stop.abort();
  }
}

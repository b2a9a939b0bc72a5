/** Reads everything that a viewer or a Temporal client can read. Each source maps the names of its parts to their texts. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { KINDS } from '../../../api/kinds.js';
import { formatTopic, WRITE_HEADER } from '../../../components/console/protocol.js';
import type { StreamMessage, Topic } from '../../../components/console/protocol.js';
import type { KubeObject } from '../../../kube/object.js';
import type { ConsoleProcess } from '../../../scripts/console-process.js';
import { drover } from '../../support/drover.js';
import { historyTexts, messageTexts } from '../../support/histories.js';
import { servers } from '../../support/servers.js';
import type { Stack } from '../../support/stack.js';

export type Texts = Record<string, string>;

const readEach = async (names: readonly string[], read: (name: string) => Promise<string>): Promise<Texts> =>
  Object.fromEntries(await Promise.all(names.map(async (name) => [name, await read(name)] as const)));

export const listObjects = async ({ kube, namespace }: Stack, apiVersion: string, kind: string) =>
  (await kube.list<KubeObject>({ apiVersion, kind }, { namespace })).items;

async function listOwnObjects(stack: Stack) {
  const lists = KINDS.map(async (type) =>
    (await listObjects(stack, `${type.group}/${type.version}`, type.kind).catch(() => [])).map((object) => ({
      ...type,
      object,
    })),
  );
  return (await Promise.all(lists))
    .flat()
    .filter(({ object }) => object.metadata.namespace === stack.namespace);
}

/** Drover's objects, and those that it has created. A pod's status and log are the pod's own, and have what it prints. */
export async function readObjects(
  stack: Stack,
): Promise<Record<'specs' | 'status' | 'reports' | 'Events', Texts>> {
  const found = { specs: {}, status: {}, reports: {}, Events: {} } as Awaited<ReturnType<typeof readObjects>>;
  for (const { kind, object } of await listOwnObjects(stack)) {
    const { spec, ...rest } = object;
    const name = `${kind} ${object.metadata.name}`;
    found[kind === 'DRReport' ? 'reports' : 'specs'][name] = JSON.stringify(spec);
    found.status[name] = JSON.stringify(rest);
  }
  for (const [apiVersion, kind] of [
    ['apps/v1', 'ControllerRevision'],
    ['batch/v1', 'Job'],
    ['v1', 'ConfigMap'],
    ['v1', 'Pod'],
  ])
    for (const object of await listObjects(stack, apiVersion, kind))
      found.specs[`${kind} ${object.metadata.name}`] = JSON.stringify({ ...object, status: undefined });
  for (const event of await listObjects(stack, 'events.k8s.io/v1', 'Event'))
    found.Events[event.metadata.name] = JSON.stringify(event);
  return found;
}

/** Every workflow that has started since then, of any type, with its memo and its pending activities. */
export async function readHistories({ temporal }: Stack, since: Date): Promise<Texts> {
  const texts: Texts = {};
  const query = `StartTime >= "${since.toISOString()}"`;
  for await (const { type, workflowId, runId, parentExecution } of temporal.workflow.list({ query })) {
    const { raw } = await temporal.workflow.getHandle(workflowId, runId).describe();
    const history = parentExecution === undefined ? await historyTexts(temporal, workflowId, runId) : '';
    texts[`${type} ${workflowId} ${runId}`] = `${await messageTexts(raw)}\n${history}`;
  }
  return texts;
}

export async function readLogs(): Promise<Texts> {
  const folder = join(servers.dataDir, 'logs');
  return readEach(await readdir(folder), (file) => readFile(join(folder, file), 'utf8'));
}

export const readMetrics = (): Promise<Texts> =>
  readEach(Object.values(servers.endpoints.metrics), async (url) => (await fetch(url)).text());

/** @param commands the arguments of each, separated by spaces */
export const readCommands = (commands: readonly string[]): Promise<Texts> =>
  readEach(commands, async (command) => {
    const { out, err } = await drover(...command.split(' '));
    return `${out}\n${err}`;
  });

/** The lists and pages of all objects. An administrator reads them, who sees all that a viewer does. */
export async function readConsole(stack: Stack, site: ConsoleProcess): Promise<Texts> {
  const { headers } = await fetch(`${site.url}/api/sign-in/link`, {
    method: 'POST',
    headers: { origin: site.url, 'content-type': 'application/json', [WRITE_HEADER]: '1' },
    body: JSON.stringify({ code: site.link().split('#code=')[1] }),
  });
  const [cookie] = headers.getSetCookie()[0].split(';');
  const topics = (await listOwnObjects(stack)).flatMap(({ group, plural, kind, object }) => {
    const topic = (type: Topic['type'], name = '') =>
      formatTopic({ type, group, plural, namespace: stack.namespace, name });
    const named = [
      'object',
      'events',
      ...(kind === 'TerraformRun' ? ['plan', 'log'] : []),
    ] as Topic['type'][];
    return [
      topic('list'),
      ...(kind === 'DRPlanExecution' ? [topic('runs')] : []),
      ...named.map((type) => topic(type, object.metadata.name)),
    ];
  });
  const texts: Texts = {};
  for (const topic of new Set(topics)) texts[topic] = await readSnapshot(site, cookie, topic);
  return texts;
}

async function readSnapshot({ url }: ConsoleProcess, cookie: string, topic: string): Promise<string> {
  const { body } = await fetch(`${url}/api/stream?topic=${encodeURIComponent(topic)}`, {
    headers: { cookie },
  });
  let text = '';
  for await (const chunk of body.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const first = text
      .split('\n\n')
      .slice(0, -1)
      .map((event) => JSON.parse(event.slice('data: '.length)) as StreamMessage)
      .find(({ type }) => type !== 'ping');
    if (first?.type === 'snapshot') return JSON.stringify(first.state);
    if (first !== undefined) break;
  }
  throw new Error(`the console sent no snapshot of ${topic}: ${text}`);
}

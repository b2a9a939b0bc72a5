/** The targets of one case: an HTTP server and some ConfigMaps. They record what reaches them, whatever Drover claims. */
import { once } from 'node:events';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { setTimeout as sleep } from 'node:timers/promises';
import type { KubeClient } from '../../../kube/client.js';
import type { KubeObject } from '../../../kube/object.js';
import { nameStages } from './cases.js';
import type { Case } from './cases.js';
import type { Fact } from './oracle.js';

/** Long enough for the failure of a sibling to interrupt the request. */
const SLOW_MS = 3000;

export type Targets = Awaited<ReturnType<typeof startTargets>>;

/** The script before the last request must have succeeded, and must have had its token only from a Secret. */
async function findScriptFlaw(kube: KubeClient, namespace: string, token: string) {
  const list = async <T>(apiVersion: string, kind: string) =>
    (await kube.list<KubeObject & T>({ apiVersion, kind }, { namespace })).items;
  const secrets = await list<{ data?: { TOKEN?: string } }>('v1', 'Secret');
  const jobs = await list<{ status: { succeeded?: number } }>('batch/v1', 'Job');
  if (JSON.stringify(jobs).includes(token)) return 'a Job with the token in its spec';
  const owners = secrets
    .filter(({ data }) => data?.TOKEN === btoa(token))
    .map(({ metadata }) => metadata.ownerReferences?.[0].uid);
  const hasRun = jobs.some(({ metadata, status }) => owners.includes(metadata.uid) && status.succeeded === 1);
  return hasRun ? undefined : 'no successful script with the token';
}

export async function startTargets(generated: Case, kube: KubeClient, id: string, namespace: string) {
  const stages = nameStages(generated);
  const steps = stages.flatMap((stage) => stage.steps.map((step) => ({ ...step, items: stage.items })));
  const facts: Fact[] = [];
  /** Who has each thing in effect. */
  const state = new Map<string, string>();
  const keyOf = (thing: string) => ({
    apiVersion: 'v1',
    kind: 'ConfigMap',
    namespace,
    name: `${id}-${thing}`,
  });
  const zones = generated.drill === 'none' ? ['live'] : [...new Set(['live', generated.drillZone])];
  const maps = steps
    .filter(({ kind }) => kind === 'write')
    .flatMap(({ name, items, existsBefore }) =>
      zones.flatMap((zone) =>
        items.map((item) => ({
          thing: `${zone}-${name}-${item}`,
          before: existsBefore ? 'before' : 'absent',
        })),
      ),
    );
  for (const { thing } of maps.filter(({ before }) => before === 'before'))
    await kube.create({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { namespace, name: keyOf(thing).name },
      data: { by: 'before' },
    });

  async function readMaps() {
    if (maps.length === 0) return;
    // One list is a consistent view, and versions order the writes in it.
    const { items } = await kube.list<KubeObject & { data: { by: string } }>(keyOf(''), { namespace });
    const found = maps.map((map) => ({
      ...map,
      object: items.find(({ metadata }) => metadata.name === keyOf(map.thing).name),
    }));
    const versionOf = ({ object }: { object?: KubeObject }) => Number(object?.metadata.resourceVersion ?? 0);
    for (const { thing, before, object } of found.sort((a, b) => versionOf(a) - versionOf(b))) {
      const by = object?.data.by ?? 'absent';
      const last = state.get(thing) ?? before;
      if (by === last) continue;
      if (by === before) state.delete(thing);
      else state.set(thing, by);
      // An object does not show who has restored it, so the undo counts for the writer.
      if (by === before || facts.some((fact) => fact.thing === thing && fact.by === by))
        facts.push({ what: 'undone', thing, by: last });
      else
        facts.push(
          { what: 'arrived', thing, by },
          { what: 'applied', thing, by },
          { what: 'succeeded', thing, by },
        );
    }
  }
  let reading = Promise.resolve();
  /** Records the writes so far. Call it before anything that lets a run go on. */
  const look = () => (reading = reading.then(readMaps));

  const counts = new Map<string, number>();
  function chooseAnswer(verb: string, thing: string, mode: unknown): string {
    const [name, key] = [thing.split('-')[1], JSON.stringify([verb, thing, mode])];
    const [step, count] = [steps.find((one) => one.name === name), counts.get(key) ?? 0];
    counts.set(key, count + 1);
    if (verb === 'do') return step?.answers[count] ?? 'ok';
    const failsOnce =
      step?.undo === 'failsOnce' ||
      stages.some((one) => `${one.name}banner` === name && one.rollbackHooks === 'failOnce');
    return failsOnce && count === 0 ? 'refused' : 'ok';
  }

  const hooks = { onSlow: (_by: string) => Promise.resolve() };
  async function answer({ method, url, headers }: IncomingMessage, response: ServerResponse) {
    const [, verb, thing, run] = url.split('/');
    // A revert asks whether a host that its run gave up is back.
    if (method === 'HEAD') {
      response.end();
      return;
    }
    if (verb === 'login') {
      response.end(`canary-${run}`);
      return;
    }
    if (verb === 'close') {
      await look();
      const token = String(headers['x-token']);
      const flaw = token === `canary-${run}` ? await findScriptFlaw(kube, namespace, token) : token;
      facts.push({ what: 'closed', thing: '', by: run, value: flaw ?? thing });
      response.end(token);
      return;
    }
    const value = String(headers['x-ticket']);
    const by = String(headers['idempotency-key']).split('/')[0];
    const note = (what: Fact['what']) => verb === 'do' && facts.push({ what, thing, by, value });
    const how = chooseAnswer(verb, thing, headers['drover-run-mode']);
    await look();
    note('arrived');
    if (how !== 'refused') {
      if (verb === 'do') state.set(thing, by);
      else state.delete(thing);
      note('applied');
      if (verb === 'undo') facts.push({ what: 'undone', thing, by, value });
    }
    if (how === 'slow') await Promise.all([hooks.onSlow(by), sleep(SLOW_MS)]).then(look);
    if (response.destroyed) return;
    note(how === 'ok' || how === 'slow' ? 'succeeded' : 'failed');
    const ticket = `t${facts.length}`;
    if (verb === 'do') facts.push({ what: 'issued', thing, by, value: ticket });
    if (how === 'lost') response.destroy();
    else if (how !== 'silent') response.writeHead(how === 'refused' ? 400 : 200).end(ticket);
  }
  const server = createServer((request, response) => void answer(request, response));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  return {
    url: `http://127.0.0.1:${server.address().port}`,
    zones,
    facts,
    hooks,
    look,
    readState: () => look().then(() => Object.fromEntries(state)),
    async close() {
      server.close().closeAllConnections();
      for (const { thing } of maps) await kube.delete(keyOf(thing));
    },
  };
}

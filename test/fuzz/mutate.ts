/** Mutates valid scenarios into invalid or unusual ones by changing a few values, fields or list entries. */
import type { Dice } from './dice.js';
import type { AdmissionScenario } from './model.js';

const head = 'apiVersion: v1\nkind: ConfigMap\nmetadata: ';
/** Unusual values that a user or tool might put in any field. */
const ODD_VALUES: readonly unknown[] = [
  null,
  '',
  ' ',
  0,
  -1,
  1.5,
  1e300,
  true,
  [],
  {},
  [[]],
  { a: 1 },
  '__proto__',
  'constructor',
  'n'.repeat(10_000),
  '🙂',
  '\ufeffx\r\n',
  'a\u0000b',
  '\ud800',
  '{{ .params.nobody }}',
  '{{ .params.site }}',
  '$(params.x)',
  '{{ .outputs.step1.phase }}',
  '{{ .outputs.nobody.phase }}',
  '{{ .params. }}',
  '{{ .params.x | default "3" }}',
  '{{ .mode }}',
  'Execute',
  'Revert',
  'Patch',
  'Approval',
  'Wait',
  'Plan',
  'Notify',
  'HTTP',
  'Magic',
  '0s',
  '-5m',
  '9999999h',
  'soon',
  'p',
  'e',
  'w0',
  'w9',
  'ns',
  'params.x == "b"',
  'outputs.step1.phase == "Succeeded"',
  '('.repeat(3000),
  '1 + "a"',
  'http://[::1/',
  'http://{{ .params.site }}',
  'a: &a [*a]',
  `${head}&m {name: a, again: *m}`,
  `${head}{name: a}\ndata: ${'['.repeat(300)}${']'.repeat(300)}`,
  `${head}{name: "{{ .params.site }}"}`,
  `${head}{name: a}\n---\n${head}{name: a}\n`,
  `${head}{name: ${'n'.repeat(300)}}`,
  'a: 1\na: 2',
  '[{"op": "eat"}]',
];
/** Field names that occur somewhere in the plan kinds. */
const FIELD_NAMES = [
  'name',
  'type',
  'when',
  'dependsOn',
  'rollback',
  'operation',
  'params',
  'spec',
  'value',
  'default',
  'required',
  'target',
  'hookType',
  'hookCleanup',
  'clusterExecutionMode',
  'waitReady',
  'mode',
  'force',
  'rerun',
  'revertExecutionRef',
  'failurePolicy',
  'onFailure',
  'maxConcurrentStages',
  'serviceAccountName',
  'startDeadlineSeconds',
  'totalTimeout',
  'unknown',
] as const;
/** Complete actions of types that the scenario generator does not produce. */
const EXTRA_ACTIONS: readonly unknown[] = [
  { name: 'ask', type: 'Approval', approval: { message: 'go on?' } },
  { name: 'pause', type: 'Wait', wait: { duration: '5s' } },
  {
    name: 'stop',
    type: 'Workloads',
    workloads: { operation: 'Stop', namespaces: ['a'], exclude: ['Pod/b'] },
  },
  {
    name: 'command',
    type: 'Exec',
    secrets: { key: { secretKeyRef: { name: 'a', key: 'b' } } },
    exec: { pod: { selector: { matchLabels: { a: 'b' } } }, command: ['cat'], stdin: '{{ .secrets.key }}' },
    secretOutputs: { token: 'stdout' },
    rollback: {
      type: 'Job',
      job: { script: { image: 'a', source: 'true', env: { A: '{{ .outputs.command.secrets.token }}' } } },
    },
  },
  { name: 'service', type: 'HTTP', http: { service: { name: 'a', port: 80 }, path: '/' } },
  {
    name: 'look',
    type: 'Wait',
    wait: {
      for: { apiVersion: 'v1', kind: 'Pod', name: 'x' },
      condition: 'object.status.phase == "Running"',
    },
  },
  {
    name: 'poll',
    type: 'HTTP',
    http: {
      url: 'https://x.example/',
      until: 'response.json.role == "primary"',
      failWhen: 'response.status == 410',
      interval: '1s',
      tls: { secretRef: { name: 'client' }, serverName: 'x.internal' },
      auth: { oauth2: { tokenUrl: 'https://x.example/token', secretRef: { name: 'api' }, scopes: ['a'] } },
    },
    outputs: { leader: 'response.json.members.map(m, m.name)[0]' },
  },
  {
    name: 'stop',
    type: 'KubernetesResource',
    resource: {
      operation: 'Patch',
      selector: { matchExpressions: [{ key: 'tier', operator: 'In', values: ['web'] }] },
      subresource: 'scale',
      onConflict: 'Skip',
      manifest: '{ apiVersion: apps/v1, kind: Deployment, spec: { replicas: 0 } }',
    },
  },
  {
    name: 'up',
    type: 'Wait',
    wait: { for: { apiVersion: 'v1', kind: 'Pod', selector: { matchLabels: { a: 'b' } } }, ready: true },
  },
  { name: 'leave', type: 'Failover', placement: { name: 'shop', cluster: 'west', dryRun: true } },
  { name: 'sub', type: 'Plan', plan: { name: 'p' } },
  { name: 'site', type: 'Terraform', terraform: { workspaceRef: { name: 'w' }, undo: 'Destroy' } },
  { name: 'say', type: 'Notify', notify: { type: 'Webhook', url: 'https://x.example/' } },
  {
    name: 'all',
    type: 'Globalization',
    globalization: { name: 'g', spec: { feed: { apiVersion: 'v1', kind: 'X', name: 'x' } } },
  },
  {
    name: 'chart',
    type: 'HelmChart',
    helmChart: { name: 'c', namespace: 'ns', spec: { repo: 'https://x/', chart: 'c', targetNamespace: 'x' } },
  },
];

interface Place {
  parent: Record<string, unknown> | unknown[];
  key: string | number;
}

/** Returns every position in a value, breadth first. */
function placesOf(value: unknown): Place[] {
  const places: Place[] = [];
  const open: unknown[] = [value];
  for (let next = open.shift(); next !== undefined; next = open.shift()) {
    if (typeof next !== 'object' || next === null) continue;
    const parent = next as Place['parent'];
    for (const key of Array.isArray(parent) ? parent.keys() : Object.keys(parent)) {
      places.push({ parent, key });
      open.push((parent as Record<string | number, unknown>)[key]);
    }
  }
  return places;
}

/** Returns a copy of the scenario with one to three mutations. */
export function mutateScenario(dice: Dice, scenario: AdmissionScenario): AdmissionScenario {
  const copy = JSON.parse(JSON.stringify(scenario)) as AdmissionScenario;
  const objects = [...copy.workflows, ...copy.plans, ...copy.executions];
  for (let left = dice.int(1, 3); left > 0; left -= 1) mutateObject(dice, dice.one(objects));
  return copy;
}

function mutateObject(dice: Dice, object: { spec: unknown }): void {
  const places = placesOf({ spec: object.spec });
  const { parent, key } = dice.one(places);
  const at = parent as Record<string | number, unknown>;
  const here = places.length === 1 ? object : at;
  const name = places.length === 1 ? 'spec' : key;
  const target = here as Record<string | number, unknown>;
  switch (dice.int(0, 6)) {
    case 0:
      if (Array.isArray(parent)) parent.splice(Number(key), 1);
      else Reflect.deleteProperty(target, name);
      return;
    case 1:
    case 2:
      target[name] = dice.one(ODD_VALUES);
      return;
    case 3:
      if (Array.isArray(parent)) parent.push(structuredClone(parent[Number(key)]));
      else target[dice.one(FIELD_NAMES)] = dice.one(ODD_VALUES);
      return;
    case 4: {
      // Copy a value from elsewhere in the object.
      const other = dice.one(places);
      target[name] = structuredClone((other.parent as Record<string | number, unknown>)[other.key]);
      return;
    }
    case 5:
      if (Array.isArray(parent))
        parent.splice(Number(key), 0, structuredClone(dice.one([...EXTRA_ACTIONS, ...ODD_VALUES])));
      else target[name] = dice.one(ODD_VALUES);
      return;
    default: {
      const text = target[name];
      target[name] =
        typeof text === 'string'
          ? `${text}${String(dice.one(['\n', ' ', '{{', '🙂', '-', 'x'.repeat(300)]))}`
          : dice.one(ODD_VALUES);
    }
  }
}

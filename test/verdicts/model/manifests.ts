/** Writes a case as workflows and plans. */
import { nameStages, findTicketSource, lacksRollback } from './cases.js';
import type { Case, NamedStage, Step } from './cases.js';

export interface Places {
  /** Makes the names of a case unique. */
  id: string;
  url: string;
  deadUrl: string;
  /** The namespace of the ConfigMaps. */
  objects: string;
  route?: Case['route'];
}

export const APPROVERS = ['ana', 'ben'];
const CONDITIONS = { never: 'params.zone == "nowhere"', planned: 'runMode == "Planned"' };
const thing = (name: string) => `{{ .params.zone }}-${name}-{{ .params.item }}`;
const post = (url: string) => ({
  type: 'HTTP',
  http: { method: 'POST', url, headers: { 'X-Ticket': '{{ .params.ticket }}' } },
  retryPolicy: { limit: 0 },
});

/** Sends the same request through the zone's stand-in pod. A drill would skip a pod that a real run has used. */
function inPod(path: string, { id, objects: namespace, route }: Places) {
  const name = `${id}-{{ .params.zone }}`;
  const request = post(undefined);
  if (route === 'service')
    return { ...request, http: { ...request.http, service: { namespace, name }, path } };
  const command = ['post', path, 'x-ticket={{ .params.ticket }}', 'run={{ .executionName }}'];
  return { ...request, type: 'Exec', http: undefined, exec: { pod: { namespace, name }, command } };
}

function toBody(step: Step, places: Places, isSource: boolean) {
  const { kind, name, answers, undo } = step;
  const { id, url, deadUrl, objects, route = 'url' } = places;
  const call = (path: string) => (route === 'url' ? post(url + path) : inPod(path, places));
  switch (kind) {
    case 'approval':
      return {
        type: 'Approval',
        approval: {
          message: 'Go on?',
          approvers: { users: APPROVERS },
          inputs: isSource ? [{ name: 'ticket' }] : undefined,
        },
      };
    case 'nested':
      return { type: 'Plan', plan: { name: `${id}-n`, rerun: 'Allowed' } };
    case 'write': {
      const metadata = { namespace: objects, name: `${id}-${thing(name)}` };
      const manifest = JSON.stringify({
        apiVersion: 'v1',
        kind: 'ConfigMap',
        metadata,
        data: { by: '{{ .executionName }}' },
      });
      return { type: 'KubernetesResource', resource: { operation: 'Apply', manifest } };
    }
    default:
      return {
        ...(kind === 'dead' ? post(`${deadUrl}/do/${thing(name)}`) : call(`/do/${thing(name)}`)),
        outputs: isSource ? { ticket: route === 'exec' ? 'stdout' : 'response.body' } : undefined,
        timeout: answers.includes('silent') ? '8s' : '2m',
        rollback: lacksRollback(step) ? undefined : call(`/undo/${thing(name)}`),
        accept: undo === 'marked' ? ['NoRollback'] : undefined,
      };
  }
}

function toWorkflow(
  { name, steps, order, failurePolicy, rollbackHooks }: NamedStage,
  places: Places,
  source?: string,
) {
  const hook = (position: string, verb: string) => ({
    name: position,
    hookType: `${position}-rollback`,
    ...post(`${places.url}/${verb}/${thing(`${name}banner`)}`),
  });
  const actions = steps.map((step) => ({
    name: step.name,
    when: CONDITIONS[step.when],
    dependsOn: order === 'graph' ? step.after : undefined,
    hookType: step.isHook ? 'pre-install' : undefined,
    emergency: step.isTolerated ? { tolerateFailure: true } : undefined,
    ...toBody(step, places, step.name === source),
  }));
  return {
    failurePolicy,
    parameters: [
      { name: 'zone', default: 'live' },
      { name: 'item', default: 'x' },
      { name: 'ticket', default: 'none' },
    ],
    actions: [...actions, ...(rollbackHooks === 'none' ? [] : [hook('pre', 'do'), hook('post', 'undo')])],
  };
}

/** @returns the specs by name, with the nested plan first */
export function toManifests(generated: Case, places: Places) {
  const { id, url, deadUrl, objects } = places;
  const all = nameStages(generated);
  const [own, nested] = [
    all.slice(0, -1),
    all.some(({ steps }) => steps.some(({ kind }) => kind === 'nested')) ? all.slice(-1) : [],
  ];
  const source = findTicketSource(generated)?.name;
  const ticket = {
    name: 'ticket',
    default: 'none',
    valueFrom: { stageOutput: { stage: 's0', action: source, name: 'ticket' } },
  };
  const login = {
    name: 'login',
    type: 'HTTP',
    http: { url: `${url}/login/token/{{ .executionName }}` },
    secretOutputs: { token: 'response.body' },
  };
  const script = {
    name: 'script',
    type: 'Job',
    job: {
      namespace: objects,
      readOnly: true,
      script: { image: 'busybox', source: 'true', env: { TOKEN: '{{ .outputs.login.secrets.token }}' } },
    },
  };
  const close = {
    name: 'close',
    type: 'HTTP',
    http: {
      url: `${url}/close/{{ .runPhase }}/{{ .executionName }}`,
      headers: { 'X-Token': '{{ .outputs.login.secrets.token }}' },
    },
  };
  const last = generated.hasFinally
    ? [{ name: 'z', finally: true, workflows: [{ workflowRef: { name: `${id}-z` } }] }]
    : [];
  const toPlan = (stages: NamedStage[]) => ({
    onFailure: generated.onFailure,
    failurePolicy: generated.failurePolicy,
    drill: {
      fence: { namespaces: [objects], hosts: [url, deadUrl].map((one) => new URL(one).host) },
      params: [{ name: 'zone', value: generated.drillZone }],
      default: generated.drillDefault,
      holdFor: '1h',
    },
    stages: stages.map(({ name, items }) => ({
      name,
      workflows: [
        {
          workflowRef: { name: `${id}-${name}` },
          params: source && name === 's1' ? [ticket] : undefined,
          forEach: items.length > 1 ? { param: 'item', items } : undefined,
        },
      ],
    })),
  });
  const objectives = { rto: '1h', recoveredAfter: own[generated.recoveredAfter ?? -1]?.name };
  return {
    workflows: [
      ...[...own, ...nested].map((stage) => [`${id}-${stage.name}`, toWorkflow(stage, places, source)]),
      ...last.map(() => [`${id}-z`, { actions: [login, script, close] }]),
    ],
    plans: [
      ...nested.map(() => [`${id}-n`, toPlan(nested)]),
      [id, { ...toPlan(own), stages: [...toPlan(own).stages, ...last], objectives, report: {} }],
    ],
  };
}

/** Converts the source platform's API responses to Drover objects and reports what could not be imported. */
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import type { Answer, Model } from './answers.js';
import type { Conversion, ConvertOptions, ImportFinding } from './conversion.js';
import { flagOf, known, nameFrom, numberOf, textOf, wordsOf, type Fields } from './fields.js';
import { workspaceSpec } from './workspace.js';

/** A manifest to apply. */
export interface ConvertedObject {
  apiVersion: string;
  kind: 'Workspace' | 'RunTask' | 'RunTrigger' | 'NotificationTarget';
  metadata: { name: string; namespace: string };
  spec: Record<string, unknown>;
}

/** A state to upload. */
export interface ConvertedState {
  workspace: string;
  version: number;
  bytes: Buffer;
}

export interface Converted {
  objects: ConvertedObject[];
  states: ConvertedState[];
  findings: ImportFinding[];
}

export function convertAnswers(answers: readonly Answer[], options: ConvertOptions): Converted {
  const findings: ImportFinding[] = [];
  const of = (model: Model): Answer[] => answers.filter((answer) => answer.model === model);
  const names = new Map(
    (['workspace', 'runTask', 'notification'] as const).map((model) => [model, namesOf(of(model), model)]),
  );
  const conversion: Conversion = {
    ...options,
    of,
    named: (model, id) => (id === undefined ? undefined : names.get(model)?.get(id)),
    find: (finding) => void findings.push(finding),
  };
  const objects = [
    ...of('workspace').map((answer) => workspaceOf(conversion, answer)),
    ...of('runTask').map((answer) => runTaskOf(conversion, answer)),
    ...of('notification').map((answer) => targetOf(conversion, answer)),
    ...of('trigger').flatMap((answer) => triggerOf(conversion, answer)),
  ];
  const states = statesOf(conversion);
  refuseTwins(conversion, objects);
  findings.push(...leftOut(answers));
  return { objects, states, findings };
}

const ID_FIELDS = {
  workspace: ['workspace_id', 'id'],
  runTask: ['run_task_id', 'id'],
  notification: ['notification_id', 'id'],
} as const;

function namesOf(answers: readonly Answer[], model: keyof typeof ID_FIELDS): Map<string, string> {
  const names = new Map<string, string>();
  for (const { fields } of answers) {
    const name = nameFrom(textOf(fields, 'name') ?? '');
    // An object has both a numeric and a string id, and references may use either.
    for (const field of ID_FIELDS[model]) {
      const id = textOf(fields, field);
      if (id !== undefined) names.set(id, name);
    }
  }
  return names;
}

const objectOf = (
  { namespace }: ConvertOptions,
  kind: ConvertedObject['kind'],
  name: string,
  spec: Record<string, unknown>,
): ConvertedObject => ({
  apiVersion: `${TERRAFORM_GROUP}/v1alpha1`,
  kind,
  metadata: { name, namespace },
  spec: known(spec),
});

function workspaceOf(conversion: Conversion, { fields }: Answer): ConvertedObject {
  const said = textOf(fields, 'name') ?? '';
  const name = nameFrom(said);
  if (name !== said)
    conversion.find({
      effect: 'note',
      about: `workspace ${name}`,
      message: `renamed from ${JSON.stringify(said)}`,
    });
  return objectOf(conversion, 'Workspace', name, workspaceSpec(conversion, name, fields));
}

function runTaskOf(conversion: Conversion, { fields }: Answer): ConvertedObject {
  const name = nameFrom(textOf(fields, 'name') ?? '');
  const isSigned = flagOf(fields, 'has_hmac_key') ?? textOf(fields, 'hmac_key') !== undefined;
  if (isSigned) needsSecret(conversion, `run task ${name}`, `${name}-hmac`, 'key');
  return objectOf(conversion, 'RunTask', name, {
    description: textOf(fields, 'description'),
    endpointUrl: textOf(fields, 'endpoint_url'),
    enabled: flagOf(fields, 'enabled'),
    hmacKeySecretRef: isSigned ? { name: `${name}-hmac`, key: 'key' } : undefined,
    serviceAccountName: isSigned ? conversion.serviceAccount : undefined,
    timeoutSeconds: within(numberOf(fields, 'timeout_seconds'), 60, 600),
    maxRunSeconds: within(numberOf(fields, 'max_run_seconds'), 60, 3600),
    isGlobal: flagOf(fields, 'is_global'),
    globalStages: filled(wordsOf(fields, 'global_stages')),
    globalEnforcementLevel: textOf(fields, 'global_enforcement_level'),
  });
}

function targetOf(conversion: Conversion, { fields }: Answer): ConvertedObject {
  const name = nameFrom(textOf(fields, 'name') ?? '');
  const isSigned = flagOf(fields, 'has_secret') ?? textOf(fields, 'secret') !== undefined;
  if (isSigned) needsSecret(conversion, `target ${name}`, `${name}-secret`, 'secret');
  const type = textOf(fields, 'notification_type');
  return objectOf(conversion, 'NotificationTarget', name, {
    notificationType: type,
    endpointUrl: textOf(fields, 'endpoint_url'),
    secretRef: isSigned ? { name: `${name}-secret`, key: 'secret' } : undefined,
    serviceAccountName: isSigned ? conversion.serviceAccount : undefined,
    customHeaders: type === 'webhook' ? headersOf(fields) : undefined,
    enabled: flagOf(fields, 'enabled'),
    isGlobal: flagOf(fields, 'is_global'),
    globalEvents: filled(wordsOf(fields, 'global_events')),
    retryCount: within(numberOf(fields, 'retry_count'), 0, 10),
    retryIntervalSeconds: within(numberOf(fields, 'retry_interval_seconds'), 1, 3600),
    timeoutSeconds: within(numberOf(fields, 'timeout_seconds'), 5, 120),
  });
}

function triggerOf(conversion: Conversion, { fields, file }: Answer): ConvertedObject[] {
  const source = conversion.named('workspace', textOf(fields, 'source_workspace_id'));
  const target = conversion.named('workspace', textOf(fields, 'target_workspace_id'));
  if (source === undefined || target === undefined) {
    conversion.find({
      effect: 'left',
      about: `trigger in ${file}`,
      message: 'it references a workspace that is not in the input files',
    });
    return [];
  }
  return [
    objectOf(conversion, 'RunTrigger', `${source}-to-${target}`.slice(0, 250), {
      source: { name: source },
      target: { name: target },
      enabled: flagOf(fields, 'enabled'),
    }),
  ];
}

function statesOf(conversion: Conversion): ConvertedState[] {
  return conversion.of('state').flatMap(({ fields, stateBytes, file }): ConvertedState[] => {
    const workspace = conversion.named('workspace', textOf(fields, 'workspace_id'));
    if (stateBytes === undefined || workspace === undefined) {
      conversion.find({
        effect: 'left',
        about: `state in ${file}`,
        message:
          stateBytes === undefined
            ? 'the response has no content; request the state version itself instead of the list'
            : 'its workspace is unknown; upload it with "tf state push WORKSPACE --file"',
      });
      return [];
    }
    return [
      {
        workspace,
        version: numberOf(fields, 'version') ?? numberOf(fields, 'serial') ?? 0,
        bytes: stateBytes,
      },
    ];
  });
}

/** Two manifests with the same kind and name would become a single object. */
function refuseTwins({ find }: Conversion, objects: readonly ConvertedObject[]): void {
  const seen = new Set<string>();
  for (const { kind, metadata } of objects) {
    const key = `${kind} ${metadata.name}`;
    if (seen.has(key))
      find({
        effect: 'missing',
        about: key,
        message: 'two objects have this name; rename one and update the references to it',
      });
    seen.add(key);
  }
}

/** Reports objects of models that are not imported, such as run history, users and teams. */
function leftOut(answers: readonly Answer[]): ImportFinding[] {
  const counts = new Map<string, number>();
  for (const { file, model } of answers)
    if (model === undefined) counts.set(file, (counts.get(file) ?? 0) + 1);
  return [...counts].map(([file, count]) => ({
    effect: 'left',
    about: file,
    message: `${count} objects of other kinds, such as finished runs, users or teams`,
  }));
}

function needsSecret({ find, namespace }: Conversion, about: string, name: string, key: string): void {
  find({
    effect: 'missing',
    about,
    message: `its secret is not in the input files; create it: kubectl -n ${namespace} create secret generic ${name} --from-literal=${key}=…`,
  });
}

function headersOf(fields: Fields): Record<string, string> | undefined {
  const { custom_headers: headers } = fields;
  if (typeof headers !== 'object' || headers === null) return undefined;
  const texts = Object.entries(headers).filter(
    (pair): pair is [string, string] => typeof pair[1] === 'string',
  );
  return texts.length === 0 ? undefined : Object.fromEntries(texts);
}

const within = (value: number | undefined, min: number, max: number): number | undefined =>
  value === undefined ? undefined : Math.min(max, Math.max(min, value));

const filled = (list: string[]): string[] | undefined => (list.length === 0 ? undefined : list);

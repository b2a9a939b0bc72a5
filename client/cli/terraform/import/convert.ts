/** Converts the source platform's API responses to Drover objects and reports what could not be imported. */
import { TERRAFORM_GROUP } from '../../../../api/terraform/kind-names.js';
import type { ResponseObject, ImportModel } from './responses.js';
import type { ImportContext, ConvertOptions, ImportFinding } from './conversion.js';
import {
  readBooleanField,
  omitUndefinedFields,
  toKubernetesName,
  readNumberField,
  readTextField,
  readListField,
  type ResponseFields,
} from './fields.js';
import { buildImportedWorkspaceSpec } from './workspace.js';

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

export interface ImportResult {
  objects: ConvertedObject[];
  states: ConvertedState[];
  findings: ImportFinding[];
}

export function convertResponses(
  responses: readonly ResponseObject[],
  options: ConvertOptions,
): ImportResult {
  const findings: ImportFinding[] = [];
  const of = (model: ImportModel): ResponseObject[] =>
    responses.filter((response) => response.model === model);
  const names = new Map(
    (['workspace', 'runTask', 'notification'] as const).map((model) => [
      model,
      mapIdsToNames(of(model), model),
    ]),
  );
  const conversion: ImportContext = {
    ...options,
    of,
    named: (model, id) => (id === undefined ? undefined : names.get(model)?.get(id)),
    find: (finding) => void findings.push(finding),
  };
  const objects = [
    ...of('workspace').map((response) => convertWorkspace(conversion, response)),
    ...of('runTask').map((response) => convertRunTask(conversion, response)),
    ...of('notification').map((response) => convertTarget(conversion, response)),
    ...of('trigger').flatMap((response) => convertTrigger(conversion, response)),
  ];
  const states = convertStates(conversion);
  reportDuplicateNames(conversion, objects);
  findings.push(...reportSkippedObjects(responses));
  return { objects, states, findings };
}

const ID_FIELDS = {
  workspace: ['workspace_id', 'id'],
  runTask: ['run_task_id', 'id'],
  notification: ['notification_id', 'id'],
} as const;

function mapIdsToNames(
  responses: readonly ResponseObject[],
  model: keyof typeof ID_FIELDS,
): Map<string, string> {
  const names = new Map<string, string>();
  for (const { fields } of responses) {
    const name = toKubernetesName(readTextField(fields, 'name') ?? '');
    // An object has both a numeric and a string id, and references may use either.
    for (const field of ID_FIELDS[model]) {
      const id = readTextField(fields, field);
      if (id !== undefined) names.set(id, name);
    }
  }
  return names;
}

const buildManifest = (
  { namespace }: ConvertOptions,
  kind: ConvertedObject['kind'],
  name: string,
  spec: Record<string, unknown>,
): ConvertedObject => ({
  apiVersion: `${TERRAFORM_GROUP}/v1alpha1`,
  kind,
  metadata: { name, namespace },
  spec: omitUndefinedFields(spec),
});

function convertWorkspace(conversion: ImportContext, { fields }: ResponseObject): ConvertedObject {
  const originalName = readTextField(fields, 'name') ?? '';
  const name = toKubernetesName(originalName);
  if (name !== originalName)
    conversion.find({
      effect: 'note',
      about: `workspace ${name}`,
      message: `renamed from ${JSON.stringify(originalName)}`,
    });
  return buildManifest(conversion, 'Workspace', name, buildImportedWorkspaceSpec(conversion, name, fields));
}

function convertRunTask(conversion: ImportContext, { fields }: ResponseObject): ConvertedObject {
  const name = toKubernetesName(readTextField(fields, 'name') ?? '');
  const isSigned =
    readBooleanField(fields, 'has_hmac_key') ?? readTextField(fields, 'hmac_key') !== undefined;
  if (isSigned) reportMissingSecret(conversion, `run task ${name}`, `${name}-hmac`, 'key');
  return buildManifest(conversion, 'RunTask', name, {
    description: readTextField(fields, 'description'),
    endpointUrl: readTextField(fields, 'endpoint_url'),
    enabled: readBooleanField(fields, 'enabled'),
    hmacKeySecretRef: isSigned ? { name: `${name}-hmac`, key: 'key' } : undefined,
    serviceAccountName: isSigned ? conversion.serviceAccount : undefined,
    timeoutSeconds: clamp(readNumberField(fields, 'timeout_seconds'), 60, 600),
    maxRunSeconds: clamp(readNumberField(fields, 'max_run_seconds'), 60, 3600),
    isGlobal: readBooleanField(fields, 'is_global'),
    globalStages: nonEmpty(readListField(fields, 'global_stages')),
    globalEnforcementLevel: readTextField(fields, 'global_enforcement_level'),
  });
}

function convertTarget(conversion: ImportContext, { fields }: ResponseObject): ConvertedObject {
  const name = toKubernetesName(readTextField(fields, 'name') ?? '');
  const isSigned = readBooleanField(fields, 'has_secret') ?? readTextField(fields, 'secret') !== undefined;
  if (isSigned) reportMissingSecret(conversion, `target ${name}`, `${name}-secret`, 'secret');
  const type = readTextField(fields, 'notification_type');
  return buildManifest(conversion, 'NotificationTarget', name, {
    notificationType: type,
    endpointUrl: readTextField(fields, 'endpoint_url'),
    secretRef: isSigned ? { name: `${name}-secret`, key: 'secret' } : undefined,
    serviceAccountName: isSigned ? conversion.serviceAccount : undefined,
    customHeaders: type === 'webhook' ? headersOf(fields) : undefined,
    enabled: readBooleanField(fields, 'enabled'),
    isGlobal: readBooleanField(fields, 'is_global'),
    globalEvents: nonEmpty(readListField(fields, 'global_events')),
    retryCount: clamp(readNumberField(fields, 'retry_count'), 0, 10),
    retryIntervalSeconds: clamp(readNumberField(fields, 'retry_interval_seconds'), 1, 3600),
    timeoutSeconds: clamp(readNumberField(fields, 'timeout_seconds'), 5, 120),
  });
}

function convertTrigger(conversion: ImportContext, { fields, file }: ResponseObject): ConvertedObject[] {
  const source = conversion.named('workspace', readTextField(fields, 'source_workspace_id'));
  const target = conversion.named('workspace', readTextField(fields, 'target_workspace_id'));
  if (source === undefined || target === undefined) {
    conversion.find({
      effect: 'left',
      about: `trigger in ${file}`,
      message: 'it references a workspace that is not in the input files',
    });
    return [];
  }
  return [
    buildManifest(conversion, 'RunTrigger', `${source}-to-${target}`.slice(0, 250), {
      source: { name: source },
      target: { name: target },
      enabled: readBooleanField(fields, 'enabled'),
    }),
  ];
}

function convertStates(conversion: ImportContext): ConvertedState[] {
  return conversion.of('state').flatMap(({ fields, stateBytes, file }): ConvertedState[] => {
    const workspace = conversion.named('workspace', readTextField(fields, 'workspace_id'));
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
        version: readNumberField(fields, 'version') ?? readNumberField(fields, 'serial') ?? 0,
        bytes: stateBytes,
      },
    ];
  });
}

/** Two manifests with the same kind and name would become a single object. */
function reportDuplicateNames({ find }: ImportContext, objects: readonly ConvertedObject[]): void {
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
function reportSkippedObjects(responses: readonly ResponseObject[]): ImportFinding[] {
  const counts = new Map<string, number>();
  for (const { file, model } of responses)
    if (model === undefined) counts.set(file, (counts.get(file) ?? 0) + 1);
  return [...counts].map(([file, count]) => ({
    effect: 'left',
    about: file,
    message: `${count} objects of other kinds, such as finished runs, users or teams`,
  }));
}

function reportMissingSecret(
  { find, namespace }: ImportContext,
  about: string,
  name: string,
  key: string,
): void {
  find({
    effect: 'missing',
    about,
    message: `its secret is not in the input files; create it: kubectl -n ${namespace} create secret generic ${name} --from-literal=${key}=…`,
  });
}

function headersOf(fields: ResponseFields): Record<string, string> | undefined {
  const { custom_headers: headers } = fields;
  if (typeof headers !== 'object' || headers === null) return undefined;
  const texts = Object.entries(headers).filter(
    (pair): pair is [string, string] => typeof pair[1] === 'string',
  );
  return texts.length === 0 ? undefined : Object.fromEntries(texts);
}

const clamp = (value: number | undefined, min: number, max: number): number | undefined =>
  value === undefined ? undefined : Math.min(max, Math.max(min, value));

const nonEmpty = (list: string[]): string[] | undefined => (list.length === 0 ? undefined : list);

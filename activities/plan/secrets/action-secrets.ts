/** Reads the secrets that an action's placeholders refer to (S11.10, S11.12). */
import { ANNOTATIONS } from '../../../api/core/group.js';
import { listQuotedForms } from '../../../api/core/pod-status.js';
import type { createSecretRedactor } from '../../../api/core/redact.js';
import type { RenderScope } from '../../../api/plan/template/render-scope.js';
import { renderString } from '../../../api/plan/template/render.js';
import type { SecretUse } from '../../../api/plan/template/secret-uses.js';
import { listSecretUses } from '../../../api/plan/template/secret-uses.js';
import type { PermanentFailure } from '../../core/attempt-failure.js';
import type { SecretReader } from '../../core/secrets.js';
import { A_POD, findRefusedHost, readSecretKey } from '../../core/secrets.js';
import { refuseAction } from '../attempt/failure.js';
import type { Attempt } from '../attempt/handler.js';
import { renderObjectName } from '../pods/pod-access.js';
import { checkHostIsFixed, readGivenHosts } from './given-hosts.js';

type SecretCollector = Pick<ReturnType<typeof createSecretRedactor>, 'add'>;

/** Reads the plan's Secrets for an attempt. */
export function secretReaderOf(attempt: Attempt): Omit<SecretReader, 'host'> {
  const { kube, planKube, task, signal, allowedHosts } = attempt;
  return {
    kube: planKube ?? kube,
    namespace: task.run.plan.namespace,
    signal,
    // The plan's author chooses the kubeconfig, and its server can answer for any Service.
    through: planKube && new URL(kube.server).hostname,
    allowedHosts,
    readGivenHosts: () => readGivenHosts(attempt),
  };
}

/**
 * Returns the scope for the fields that may contain secrets. No other field may be rendered with it.
 *
 * @param fields the values of those fields
 * @param host the host that receives them, or {@link A_POD}
 * @throws RenderError, KubeError
 */
export async function readActionSecrets(
  fields: unknown,
  host: string,
  attempt: Attempt,
  collector: SecretCollector,
): Promise<RenderScope | PermanentFailure> {
  const secrets: Record<string, string> = {};
  const outputs: Record<string, { secrets?: Record<string, string> }> = { ...attempt.scope.outputs };
  const reader = { ...secretReaderOf(attempt), host };
  const uses = new Map(listSecretUses(fields, attempt.action).map((use) => [use.text, use]));
  for (const use of uses.values()) {
    const { name, from } = use;
    const read =
      from === undefined
        ? await readDeclared(name, reader, attempt)
        : await readSecretOutput({ ...use, from }, reader, attempt);
    if (read === undefined) continue;
    if ('kind' in read) return read;
    if (read.text.includes('\ufffd') || read.text.includes('\0'))
      return refuseAction(
        'InvalidCredentials',
        `${use.text} is not UTF-8 text without NUL; store it in base64, and decode it where it is used`,
      );
    collect(collector, read.text);
    if (from === undefined) secrets[name] = read.text;
    else outputs[from] = { ...outputs[from], secrets: { ...outputs[from]?.secrets, [name]: read.text } };
  }
  const others = host === A_POD ? await listOtherSecrets(attempt, secrets) : [];
  if ('kind' in others) return others;
  for (const text of others) collect(collector, text);
  return { ...attempt.scope, secrets, outputs };
}

function collect(collector: SecretCollector, text: string): void {
  for (const form of [text, ...listQuotedForms(text)]) collector.add(form);
}

/** A pod keeps files, so a command can print what an earlier one has received. */
async function listOtherSecrets(
  attempt: Attempt,
  used: Record<string, string>,
): Promise<string[] | PermanentFailure> {
  const reader = { ...secretReaderOf(attempt), host: A_POD };
  const isUndo = attempt.task.direction === 'undo';
  const values = [...((await attempt.stores?.secretOutputs.listValues(attempt.signal)) ?? [])];
  for (const name of Object.keys(attempt.action.secrets ?? {}).filter((one) => !Object.hasOwn(used, one))) {
    // An action declares such a secret to have it redacted. A rollback also inherits some that it may not read.
    const reading = readDeclared(name, reader, attempt);
    const read = await (isUndo ? reading.catch(() => undefined) : reading);
    if (read !== undefined && 'text' in read) values.push(read.text);
    else if (read !== undefined && !isUndo) return read;
  }
  return values;
}

type Read = Promise<{ text: string } | PermanentFailure | undefined>;

async function readDeclared(name: string, reader: SecretReader, { action, scope }: Attempt): Read {
  const ref = action.secrets?.[name]?.secretKeyRef;
  const key = {
    name: renderObjectName(ref?.name ?? '', `secrets.${name}.secretKeyRef.name`, 'subdomain', scope),
    key: renderString(ref?.key ?? '', scope),
  };
  return readSecretKey(key, `referenced by secrets.${name}`, reader);
}

/** Returns undefined during preflight, and for an action that did not succeed, so that a `default` can apply. */
async function readSecretOutput(
  { text, name, from }: Required<SecretUse>,
  reader: SecretReader & { host: string },
  attempt: Attempt,
): Read {
  const { stores, task, signal } = attempt;
  const stored = await stores?.secretOutputs.load(from, signal);
  if (stored === undefined) return undefined;
  if ('why' in stored) {
    const { phase = 'Succeeded' } = task.outputs[from] ?? {};
    return stored.isAbsent === true && phase !== 'Succeeded'
      ? undefined
      : refuseAction('SecretOutputMissing', `${text}: ${stored.why}`);
  }
  for (const allowed of stored.allowedHosts) {
    const refused = findRefusedHost(allowed, [reader.host], reader);
    if (refused !== undefined)
      return refuseAction(
        'SecretHostRefused',
        `${text} may not be sent to ${refused}: it was obtained with a Secret whose annotation ${ANNOTATIONS.allowedHosts} allows ${JSON.stringify(allowed)}`,
      );
  }
  const value = stored.values[name];
  if (value === undefined) return undefined;
  const isListed = stored.allowedHosts.length > 0;
  return (isListed ? undefined : await checkHostIsFixed(text, reader.host, attempt)) ?? { text: value };
}

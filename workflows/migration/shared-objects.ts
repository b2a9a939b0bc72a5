/**
 * Removes the objects that a migration creates once for all its clusters. This is the last part of both Rollbacking and
 * Cleaning.
 */
import { firstFive, type Failure } from '../../api/migration/stages.js';
import type { Deadline } from './deadline.js';
import { askGlobal, type Run } from './run.js';

/**
 * Removes the shared objects that no cluster needs any longer, the credential last (M5.5).
 *
 * @param options.targetFailure why the target is skipped
 * @returns the objects that could not be removed, with the reasons
 */
export async function removeShared(
  run: Run,
  deadline: Deadline,
  { silence }: { silence?: Failure } = {},
): Promise<Record<string, Failure>> {
  const { ports, created, dependants } = run;
  const leftovers: Record<string, Failure> = {};
  const bootstrap = await deadline.ask(ports.source.removeBootstrap({}));
  if (!bootstrap.ok) leftovers['the bootstrap Secret'] = bootstrap.failure;
  if (silence !== undefined) return { ...leftovers, 'the target': silence };
  if (dependants.size > 0) {
    const message = `the token, its permissions and automatic approval are kept because ${firstFive([...dependants])} may need them`;
    run.ledger.warn([{ reason: 'CredentialKept', message }]);
    return leftovers;
  }
  if (created.has('access')) {
    const access = await deadline.ask(ports.target.removeAccess({}));
    if (access.ok) created.delete('access');
    else leftovers['the permissions on the target'] = access.failure;
  }
  if (created.has('credential')) {
    const credential = await askGlobal(run, deadline, ports.global.revokeCredential({}));
    if (credential.ok) created.delete('credential');
    else leftovers['the ManagedServiceAccount'] = credential.failure;
  }
  return leftovers;
}

/** Returns instructions for the user after a stage has left work unfinished. */
export function remedy({ input }: Pick<Run, 'input'>, request: 'rollback' | 'clean'): string {
  const { namespace, name } = input.voucher.value;
  return `see ConfigMap ${namespace}/${name}, fix the cause, then run "drover migration ${request} ${name}"`;
}

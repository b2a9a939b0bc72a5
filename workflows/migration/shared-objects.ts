/** What a migration creates once for all its clusters, and what Rollbacking and Cleaning both end with. */
import { firstFive, type Failure } from '../../api/migration/stages.js';
import type { Deadline } from './deadline.js';
import { askGlobal, type Run } from './run.js';

/**
 * Removes what no cluster needs any more, the credential last (M5.5).
 *
 * @param options.silence why the target is not asked
 * @returns what could not be removed, and why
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
    const message = `the token, its rights and automatic approval stay, since ${firstFive([...dependants])} may need them`;
    run.ledger.warn([{ reason: 'CredentialKept', message }]);
    return leftovers;
  }
  if (created.has('access')) {
    const access = await deadline.ask(ports.target.removeAccess({}));
    if (access.ok) created.delete('access');
    else leftovers['the rights on the target'] = access.failure;
  }
  if (created.has('credential')) {
    const credential = await askGlobal(run, deadline, ports.global.revokeCredential({}));
    if (credential.ok) created.delete('credential');
    else leftovers['the ManagedServiceAccount'] = credential.failure;
  }
  return leftovers;
}

/** What a person does about a stage that has left something. */
export function remedy({ input }: Pick<Run, 'input'>, request: 'rollback' | 'clean'): string {
  const { namespace, name } = input.voucher.value;
  return `see ConfigMap ${namespace}/${name}, remove the cause, then run "drover migration ${request} ${name}"`;
}

import { errorMessage } from '../../../api/core/errors.js';
import { parseDenial, parseDroverDenial, parseWebhookCallFailure } from '../../../kube/admission-error.js';
import { KubeError } from '../../../kube/error.js';
import { RestoreError } from '../../../restore/error.js';
import { CliError } from './cli-error.js';
import { EXIT } from './exit-codes.js';
import { shippedArgument } from './shipped-argument.js';

/** An error, prepared for display. */
export interface CliFailure {
  message: string;
  hints: readonly string[];
  exitCode: number;
}

/** Converts any error thrown by a command into a message, hints and an exit code. */
export function describeCliFailure(
  error: unknown,
  options: { program: string; verbose: boolean },
): CliFailure {
  const { program, verbose } = options;
  const trace = verbose && error instanceof Error && error.stack !== undefined ? [error.stack] : [];
  if (error instanceof CliError) {
    return { message: error.message, hints: [...error.hints, ...trace], exitCode: error.exitCode };
  }
  if (error instanceof RestoreError)
    return { message: error.message, hints: [...error.hints, ...trace], exitCode: EXIT.error };
  const webhookFailure = error instanceof KubeError ? parseWebhookCallFailure(error) : undefined;
  if (webhookFailure !== undefined) {
    return {
      message: 'the bridge is not responding, so objects cannot be created or updated; nothing was changed',
      hints: [
        `check it with "${program} status"; "${program} up" restarts processes that have exited`,
        'on your own cluster, run kubectl -n drover-system get pods; if the bridge is ready, the API server cannot reach it: allow traffic to the webhook port (9443) in firewalls and NetworkPolicies',
        `API server error: ${webhookFailure}`,
        ...trace,
      ],
      exitCode: EXIT.error,
    };
  }
  if (error instanceof KubeError) {
    const denial = parseDroverDenial(error);
    const hints = [...kubeHints(error, program), ...trace];
    return {
      message: denial === undefined ? error.message : `rejected: ${denial}`,
      hints,
      exitCode: EXIT.error,
    };
  }
  const message = errorMessage(error);
  return { message, hints: trace, exitCode: EXIT.error };
}

/** An admission denial has the same status code (403) as an RBAC denial, but needs different hints. */
function forbiddenHints(error: KubeError): string[] {
  if (parseDroverDenial(error) !== undefined) return [];
  const webhook = parseDenial(error)?.webhook;
  if (webhook !== undefined || error.message.startsWith('ValidatingAdmissionPolicy'))
    return [
      `an admission policy of this cluster rejected the request${webhook === undefined ? '' : `: webhook ${webhook}`}; contact your cluster administrator`,
    ];
  return ['request the permission from your cluster administrator, or use a --context that has it'];
}

function kubeHints(error: KubeError, program: string): string[] {
  if (error.reason === 'KindNotFound') {
    return [
      `the CRDs are not installed: run "${program} up", or kubectl apply -f ${shippedArgument('deploy/crds')}`,
    ];
  }
  if (error.reason === 'Unreachable') {
    return [`check it with "${program} status"; "${program} up" restarts processes that have exited`];
  }
  switch (error.code) {
    case 401:
      return ["the kubeconfig's credentials were rejected; log in again, or use another --context"];
    case 403:
      return forbiddenHints(error);
    default:
      // Skip causes that the admission message already includes.
      return (error.details?.causes ?? [])
        .filter(({ message = '' }) => message === '' || !error.message.includes(message))
        .map(({ field, message }) => `${field ?? ''}: ${message ?? ''}`);
  }
}

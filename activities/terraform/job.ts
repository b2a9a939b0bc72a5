/**
 * Builds the Job for an operation in executionMode `k8s`. The Job is created as the workspace's service account (T7.2).
 */
import { readFile } from 'node:fs/promises';
import { EXCLUDED_FROM_BACKUP } from '../../api/core/group.js';
import { TERRAFORM_GROUP } from '../../api/terraform/kind-names.js';
import { jobName, parseOperationId } from '../../api/terraform/operation/terms.js';
import { getRunServiceAccount } from '../../api/terraform/pinned-specs.js';
import { SERVER_AUDIENCE, type RunPin } from '../../api/terraform/run-pin.js';
import { POD_VARIABLES, type RunnerTimes } from '../../api/terraform/operation/runner-order.js';
import type { WorkspaceSpec } from '../../api/terraform/schema/workspace.js';
import type { KubeObject } from '../../kube/object.js';
import { OperationRefused } from '../../shared/terraform/operation/refused.js';
import type { ServerAddress } from '../../runtime/terraform/server-requests.js';

/** The paths of node and the runner in the Drover image, which is the base of all engine images. */
const RUNNER_COMMAND = ['/nodejs/bin/node', '--max-semi-space-size=1', '/app/dist/programs/runner.js'];
const FOLDER = '/drover';
const TOKENS = '/var/run/secrets/drover';
const GRACE_SECONDS = 3600;
const TOKEN_SECONDS = 3600;
/** Finished Jobs are kept for a while, because their pods show how the runner ended. */
const JOB_TTL_SECONDS = 86_400;
/** Set on a Job and its pods. */
export const JOB_LABEL = 'iac.drover.dev/operation';

export const RUNNER_CONTAINER = 'runner';

/** The server settings that are passed to a Job. */
export interface JobServer {
  address: ServerAddress;
  times?: Partial<RunnerTimes>;
}

/**
 * A plan's Job is owned by its run and is garbage-collected with it. An apply's Job is not, because force-deleting the
 * run would then interrupt the engine. It is deleted some time after it finishes, or when the operation is revoked.
 */
const ownerOf = ({
  runName,
  run,
}: RunPin): NonNullable<KubeObject['metadata']['ownerReferences']>[number] => ({
  apiVersion: `${TERRAFORM_GROUP}/v1alpha1`,
  kind: 'TerraformRun',
  name: runName,
  uid: run,
});

/** @throws OperationRefused `InvalidWorkspace` */
export async function buildOperationJob(
  pin: RunPin,
  operation: string,
  server: JobServer,
): Promise<KubeObject> {
  const { namespace, specs } = pin;
  const { job } = specs?.workspace ?? {};
  const serviceAccountName = getRunServiceAccount(specs);
  if (job === undefined || serviceAccountName === undefined)
    throw new OperationRefused({
      reason: 'InvalidWorkspace',
      message: 'executionMode k8s needs spec.job and spec.serviceAccountName in the workspace',
    });
  const name = jobName(operation);
  const { annotations, nodeSelector, tolerations } = job;
  const marks = {
    labels: {
      'app.kubernetes.io/managed-by': 'drover',
      ...EXCLUDED_FROM_BACKUP,
      ...job.labels,
      [JOB_LABEL]: operation,
    },
    ...(annotations !== undefined && { annotations }),
  };
  return {
    apiVersion: 'batch/v1',
    kind: 'Job',
    metadata: {
      name,
      namespace,
      ...marks,
      ...(parseOperationId(operation)?.kind === 'plan' && { ownerReferences: [ownerOf(pin)] }),
    },
    spec: {
      // A second pod would start a second engine.
      backoffLimit: 0,
      completions: 1,
      parallelism: 1,
      ttlSecondsAfterFinished: JOB_TTL_SECONDS,
      template: {
        metadata: marks,
        spec: {
          restartPolicy: 'Never',
          serviceAccountName,
          ...(nodeSelector !== undefined && { nodeSelector }),
          ...(tolerations !== undefined && { tolerations }),
          terminationGracePeriodSeconds: job.terminationGracePeriodSeconds ?? GRACE_SECONDS,
          securityContext: { runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } },
          containers: [await buildRunnerContainer(operation, job, server)],
          volumes: [
            { name: 'operation', emptyDir: {} },
            {
              name: 'token',
              projected: {
                sources: [
                  {
                    serviceAccountToken: {
                      audience: SERVER_AUDIENCE,
                      path: 'token',
                      expirationSeconds: TOKEN_SECONDS,
                    },
                  },
                ],
              },
            },
          ],
        },
      },
    },
  };
}

async function buildRunnerContainer(
  operation: string,
  { image, resources }: NonNullable<WorkspaceSpec['job']>,
  { address: { url, caFile }, times }: JobServer,
): Promise<object> {
  const variables: Record<string, string> = {
    [POD_VARIABLES.operation]: operation,
    [POD_VARIABLES.url]: url,
    [POD_VARIABLES.tokenFile]: `${TOKENS}/token`,
    ...(caFile !== undefined && { [POD_VARIABLES.certificates]: await readFile(caFile, 'utf8') }),
    ...(times !== undefined && { [POD_VARIABLES.times]: JSON.stringify(times) }),
  };
  return {
    name: RUNNER_CONTAINER,
    image,
    command: [...RUNNER_COMMAND, FOLDER],
    ...(resources !== undefined && { resources }),
    env: Object.entries(variables).map(([name, value]) => ({ name, value })),
    securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] } },
    volumeMounts: [
      { name: 'operation', mountPath: FOLDER },
      { name: 'token', mountPath: TOKENS, readOnly: true },
    ],
  };
}

/** Sets up runs on the server as the bridge and the worker do: pinned, fetched, planned and permitted. */
import { randomBytes, randomUUID } from 'node:crypto';
import { PLAN_ARTIFACTS, operationId } from '../../../api/terraform/operation/terms.js';
import type { PreparedOperation } from '../../../api/terraform/operation/operation.js';
import type { OperationResult } from '../../../api/terraform/operation/result.js';
import type { RunPin, SlotView } from '../../../api/terraform/run-pin.js';
import { digestOf, expectOk, type TestStateServer } from './state-server.js';

export interface RunInputs {
  archive: Buffer;
  variables: Buffer;
  pin?: Partial<RunPin>;
  /** UID of the TerraformRun. Defaults to a random UID. */
  run?: string;
}

/** A plan created elsewhere: its result and its artifacts. */
export interface PrebuiltPlan {
  result: OperationResult;
  artefacts: Map<string, Buffer>;
}

/** ID of the host that runs operations. */
export const HOST = 'host-1';

const getSlot = async ({ worker }: TestStateServer, run: string): Promise<SlotView> =>
  (await expectOk(worker('GET', `/runs/v1/${run}/slot`))) as unknown as SlotView;

/** Grants the slot to a run, after releasing it from any other run that holds it. */
export async function takeSlot(server: TestStateServer, run: string): Promise<SlotView> {
  const slot = await getSlot(server, run);
  if (slot.held?.kind === 'run' && slot.held.holder !== run) {
    const { turn, held } = slot;
    await expectOk(server.worker('POST', `/runs/v1/${held.holder}/release`, { turn }));
  }
  return (await expectOk(
    server.worker('POST', `/runs/v1/${run}/slot`, { turn: slot.turn }),
  )) as unknown as SlotView;
}

/** Pins a run, grants it the slot, and uploads its snapshot. @returns the run's UID */
export async function seedRun(
  server: TestStateServer,
  workspace: string,
  { archive, variables, pin = {}, run = randomUUID() }: RunInputs,
): Promise<string> {
  const path = `/runs/v1/${run}`;
  const whole: RunPin = {
    run,
    workspace,
    namespace: 'iac',
    runName: `run-${run}`,
    workspaceName: 'network',
    type: 'plan_and_apply',
    isDestroy: false,
    isReconcile: false,
    targets: [],
    replace: [],
    engine: { name: 'terraform', version: 'latest' },
    workdir: '',
    executionMode: 'local',
    planTimeoutMs: 60_000,
    applyTimeoutMs: 60_000,
    ...pin,
  };
  await expectOk(server.bridge('PUT', `${path}/pin`, whole));
  if (whole.type === 'plan_and_apply') await takeSlot(server, run);
  await expectOk(server.worker('PUT', `${path}/artefact/archive`, archive));
  await expectOk(server.worker('PUT', `${path}/artefact/variables`, variables));
  const digests = { archive: digestOf(archive), variables: digestOf(variables) };
  await expectOk(server.worker('POST', `${path}/snapshot`, digests));
  return run;
}

/** Prepares an operation, as a worker does before it starts a runner. */
export async function prepareTestOperation(
  server: TestStateServer,
  id: string,
): Promise<Required<PreparedOperation>> {
  const request = { executionMode: 'local', hostId: HOST };
  return (await expectOk(
    server.worker('POST', `/ops/v1/${id}/prepare`, request),
  )) as unknown as Required<PreparedOperation>;
}

export const preparePlan = (server: TestStateServer, run: string): Promise<Required<PreparedOperation>> =>
  prepareTestOperation(server, operationId(run, { kind: 'plan', n: 1 }));

/** Permits the run's plan, or the digest `permitted` if given, and prepares the apply. */
export async function prepareApply(
  server: TestStateServer,
  run: string,
  { permitted }: { permitted?: string } = {},
): Promise<Required<PreparedOperation>> {
  const { planDigest } = await expectOk(server.worker('GET', `/runs/v1/${run}/plan`));
  await expectOk(
    server.bridge('PUT', `/runs/v1/${run}/permit`, { planDigest: permitted ?? planDigest, answers: [] }),
  );
  return prepareTestOperation(server, operationId(run, { kind: 'apply' }));
}

/** Uploads a prebuilt plan as its runner would. */
export async function uploadPlan(
  server: TestStateServer,
  run: string,
  { result, artefacts }: PrebuiltPlan,
): Promise<void> {
  const { operation } = await preparePlan(server, run);
  const { id, lineage, serial } = operation;
  const ask = server.as({ purpose: 'operation', id });
  const path = `/ops/v1/${id}`;
  const nonce = randomBytes(32).toString('hex');
  const { runner, engine } = result;
  await expectOk(ask('POST', `${path}/begin`, { nonce, runner, engine, lineage, serial }));
  for (const name of PLAN_ARTIFACTS) {
    const bytes = artefacts.get(name);
    if (bytes !== undefined) await expectOk(ask('PUT', `${path}/artefact/${name}`, bytes));
  }
  await expectOk(ask('PUT', `${path}/result`, { ...result, operation: id }));
}

/** Downloads the artifacts of a run's plan. */
export async function downloadPlan(
  server: TestStateServer,
  run: string,
  result: OperationResult,
): Promise<PrebuiltPlan> {
  const artefacts = new Map<string, Buffer>();
  for (const name of PLAN_ARTIFACTS) {
    const { status, bytes } = await server.worker('GET', `/runs/v1/${run}/artefact/${name}`);
    if (status === 200) artefacts.set(name, bytes);
  }
  return { result, artefacts };
}

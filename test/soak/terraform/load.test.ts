/** Load test: many workspaces with several runs each, all running concurrently on one host. */
import { readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { TERRAFORM_API } from '../../../api/terraform/annotations.js';
import { isTerminalRunPhase } from '../../../api/terraform/run-ends.js';
import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import { watchObjects } from '../../../bench/lib/object-watch.js';
import { readProcessUsage } from '../../../bench/lib/processes.js';
import { sum } from '../../../bench/lib/statistics.js';
import { watchRunners } from '../../../bench/terraform/runners.js';
import { dataPaths } from '../../../local/data/paths.js';
import { readState } from '../../../local/data/state.js';
import { restartDeadComponents, stop } from '../../support/stack-processes.js';
import { servers } from '../../support/servers.js';
import { openStack, unique } from '../../support/stack.js';
import { createWorkspaceHelpers } from '../../terraform/support/workspaces.js';
import { SIZES, logResult } from '../sizes.js';

const MAX_OPERATIONS = 4;
const rounds = Array.from({ length: SIZES.workspaceRuns }, (_, n) => String(n));
const names = Array.from({ length: SIZES.workspaces }, (_, n) => `load-${n}`);

/** Each apply appends a line to a ledger that all workspaces share. */
const configuration = (name: string, ledger: string): string => `
variable "round" {}
resource "terraform_data" "thing" {
  triggers_replace = [var.round]
  provisioner "local-exec" { command = "echo ${name} \${var.round} >> '${ledger}'" }
}`;

it(`${names.length} workspaces with ${rounds.length} runs each: all are applied in order, none starves, and the host stays within its limit [T2.5] [T3.2]`, async () => {
  await stop('worker');
  await restartDeadComponents({}, { DROVER_IAC_MAX_OPERATIONS: String(MAX_OPERATIONS) });
  const processes = (await readState(dataPaths(servers.dataDir).state))?.processes ?? {};
  const cpuSeconds = () =>
    Promise.all(
      Object.values(processes).map(async ({ pid }) => (await readProcessUsage(pid))?.cpuSeconds ?? 0),
    );
  const stack = await openStack('tf-load');
  const iac = createWorkspaceHelpers(stack);
  const runs = await watchObjects<TerraformRun>(
    stack.kube,
    { apiVersion: TERRAFORM_API, kind: 'TerraformRun' },
    stack.namespace,
  );
  const host = watchRunners(processes.worker?.pid ?? 0, 100);
  onTestFinished(async () => {
    host.stop();
    await runs.close();
    await stack.close();
  });
  const ledger = join(tmpdir(), unique('ledger'));
  for (const name of names) await iac.workspace(configuration(name, ledger), {}, name);

  const [began, before] = [performance.now(), await cpuSeconds()];
  const created: string[] = [];
  // Create the runs round by round. Creating them takes minutes, and the first workspaces must not get a head start.
  for (const value of rounds)
    for (const name of names) created.push(await iac.start(name, { variables: [{ key: 'round', value }] }));
  const ended = await Promise.all(
    created.map((run) => runs.until(run, ({ status }) => isTerminalRunPhase(status?.phase))),
  );
  const perRun = (await cpuSeconds()).map((seconds, n) => (seconds - (before[n] ?? 0)) / created.length);
  logResult(
    `${created.length} runs in ${Math.round((performance.now() - began) / 1000)} s, ${sum(perRun).toFixed(2)} CPU s each`,
  );
  logResult(
    Object.keys(processes)
      .map((name, n) => `${name} ${perRun[n]?.toFixed(2)}`)
      .join(', '),
  );

  expect(ended.map(({ object }) => object.status).filter((status) => status?.phase !== 'applied')).toEqual(
    [],
  );
  const applies = (await readFile(ledger, 'utf8'))
    .trim()
    .split('\n')
    .map((line) => line.split(' '));
  for (const name of names)
    expect(
      applies.filter(([of]) => of === name).map(([, round]) => round),
      name,
    ).toEqual(rounds);
  // Every workspace has had its first apply before any has its fourth.
  const early = applies.slice(
    0,
    applies.findLastIndex(([, round]) => round === '0'),
  );
  expect.soft(early.filter(([, round]) => Number(round) >= 3)).toEqual([]);
  expect(host.maxOperations()).toBeGreaterThan(0);
  expect(host.maxOperations()).toBeLessThanOrEqual(MAX_OPERATIONS);
});

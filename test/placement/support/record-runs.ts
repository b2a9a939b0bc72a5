import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { promisify } from 'node:util';
import type { Client } from '@temporalio/client';
import type { Endpoints } from '../../../local/endpoints.js';

/** With DROVER_RECORD set, keeps the history of each run of a workflow for the test of replays. */
export async function recordRuns(
  { temporal, endpoints }: { temporal: Client; endpoints: Endpoints },
  name: string,
  workflowId: string,
): Promise<void> {
  if (process.env.DROVER_RECORD === undefined) return;
  const { version } = JSON.parse(await readFile('package.json', 'utf8')) as { version: string };
  const runs: string[] = [];
  for await (const { runId } of temporal.workflow.list({ query: `WorkflowId = '${workflowId}'` }))
    runs.unshift(runId);
  for (const [index, runId] of runs.entries()) {
    const asked = [
      'workflow',
      'show',
      '-o',
      'json',
      '-w',
      workflowId,
      '-r',
      runId,
      '--address',
      endpoints.temporal,
    ];
    const { stdout } = await promisify(execFile)(endpoints.temporalCli ?? 'temporal', asked, {
      maxBuffer: 64 << 20,
    });
    // Without what tells of the machine.
    const json = JSON.stringify(JSON.parse(stdout), (key, value: unknown) =>
      key === 'identity' || key === 'stackTrace' ? undefined : value,
    ).replaceAll(new RegExp(`\\d+@${hostname()}`, 'g'), 'worker');
    await writeFile(`test/replay/histories/${version}/placement-${name}-${index + 1}.json`, `${json}\n`);
  }
}

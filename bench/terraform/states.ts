/**
 * Measures how long a 1 MiB state takes to reach the store: uploaded by a user, and mirrored from the file of a running
 * engine.
 */
import { mkdtemp, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { SERVER_AUDIENCE } from '../../api/terraform/run-pin.js';
import { createTfServerClient, type TfServerClient } from '../../client/cli/terraform/server/client.js';
import { createWorkspaceStateClient } from '../../client/cli/terraform/state/state-client.js';
import type { Figure } from '../lib/figures.js';
import { median } from '../lib/statistics.js';
import type { TerraformBench } from './terraform-bench.js';

const MIB = 1024 ** 2;

/**
 * The state contains the input twice. The second resource keeps the engine running and records when the state was
 * written.
 */
const configuration = (mark: string): string => `
resource "terraform_data" "large" { input = format("%${MIB / 2 - 2048}s", "") }
resource "terraform_data" "witness" {
  depends_on = [terraform_data.large]
  provisioner "local-exec" { command = "sleep 2; touch -r terraform.tfstate '${mark}'" }
}`;

export async function measureStates(site: TerraformBench): Promise<Figure[]> {
  const connection = await connectAsUser(site);
  const folder = await mkdtemp(join(tmpdir(), 'drover-bench-states-'));
  const mirrored: number[] = [];
  const stored: number[] = [];
  try {
    for (let n = 0; n < site.bench.size('runs'); n += 1) {
      const name = `state-${n}`;
      const mark = join(folder, name);
      const states = createWorkspaceStateClient(
        connection,
        await site.workspace(name, configuration(mark), { autoApply: true }),
      );
      await site.start(name);
      await site.reaches(name, 'applied');
      const first = (await states.versions()).findLast(({ resourceCount }) => resourceCount > 0);
      mirrored.push(Date.parse(first?.at ?? '') - (await stat(mark)).mtimeMs);
      const next = Buffer.from((await states.read()).toString().replace(/"serial": ?\d+/, '"serial": 100'));
      await states.withLock('bench', async (lock) => {
        const began = performance.now();
        await states.store(lock, next);
        stored.push(performance.now() - began);
      });
    }
  } finally {
    await Promise.all([connection.close(), rm(folder, { recursive: true })]);
  }
  return [
    { name: '1 MiB stored', value: median(stored), unit: 'ms', better: 'lower' },
    { name: '1 MiB mirrored', value: median(mirrored), unit: 'ms', better: 'lower' },
  ];
}

async function connectAsUser({ bench: { system } }: TerraformBench): Promise<TfServerClient> {
  const { status } = await system.kube.raw<{ status: { token: string } }>({
    method: 'POST',
    path: '/api/v1/namespaces/drover-system/serviceaccounts/drover-person/token',
    body: {
      apiVersion: 'authentication.k8s.io/v1',
      kind: 'TokenRequest',
      spec: { audiences: [SERVER_AUDIENCE] },
    },
  });
  return createTfServerClient({
    url: (await system.embedded?.serverUrl()) ?? '',
    token: status.token,
    identity: 'the benchmark',
  });
}

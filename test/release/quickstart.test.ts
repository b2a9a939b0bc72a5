/** The four steps at the top of docs/operate/install.md, with the chart of a release and its Temporal development server. */
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { LABELS } from '../../api/core/group.js';
import { parseKubeconfig } from '../../local/kubeconfig.js';
import { choosePorts } from '../../local/network/ports.js';
import { HELM_INSTALL_TIMEOUT_MS } from '../../scripts/chart/helm.js';
import { findShellBlocks } from '../../scripts/manual/blocks.js';
import { packageVersion } from '../../runtime/package-version.js';
import { packChart } from '../../scripts/release/chart.js';
import { readPod, startChartComponent } from './chart/components.js';
import { startChartCluster } from './chart/cluster.js';
import { bindClaim, startTemporalDev } from './chart/temporal-dev.js';

const PAGE = 'docs/operate/install.md';
const SYSTEM = 'drover-system';
const IMAGE = 'registry.example.com/team/drover';

/** A run that waits until the test changes the ConfigMap of the first run. */
const WAITING_RUN = `kubectl apply -f - <<'END'
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRWorkflow
metadata: { name: wait }
spec:
  actions:
    - name: wait
      type: Wait
      wait: { for: { apiVersion: v1, kind: ConfigMap, name: hello }, jsonPath: '{.data.by}', value: restart }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlan
metadata: { name: wait }
spec: { serviceAccountName: drover-hello, stages: [{ name: only, workflows: [{ workflowRef: { name: wait } }] }] }
---
apiVersion: dr.bkbcs.tencent.com/v1alpha1
kind: DRPlanExecution
metadata: { name: wait-1 }
spec: { planRef: wait, operationType: Execute }
END`;

it(
  'four steps lead from an empty cluster to a run, and a run survives a restart of Temporal',
  { timeout: HELM_INSTALL_TIMEOUT_MS },
  async () => {
    const site = await startChartCluster({ name: 'quickstart' });
    onTestFinished(() => site.stop());
    const { kube, release: folder } = site;
    const shell = (script: string): Promise<string> => site.shell(`set -e\n${script}`, folder);
    await packChart(folder, { root: process.cwd(), image: IMAGE });
    await shell(`kubectl label namespace ${SYSTEM} pod-security.kubernetes.io/enforce=restricted`);
    // The API server cannot reach the webhook's Service, because no pod really runs.
    await shell(`kubectl label namespace default ${LABELS.admission}=disabled`);
    const blocks = findShellBlocks(PAGE, await readFile(PAGE, 'utf8'));
    const [unpack = '', install = '', createPlan = '', runPlan = ''] = blocks.map(({ text }) => text);

    await shell(unpack);
    const [notes] = await Promise.all([shell(install), bindClaim(kube, SYSTEM)]);
    expect(notes).toContain('NOT FOR PRODUCTION');
    expect((await readPod(kube, SYSTEM, 'drover-bridge')).container).toMatchObject({
      image: `${IMAGE}:${packageVersion()}`,
    });

    const ports = await choosePorts({ names: ['grpc', 'ui'], remembered: {}, keep: () => false });
    const startTemporal = () =>
      startTemporalDev({ kube, namespace: SYSTEM, folder: join(folder, 'temporal'), ports });
    let temporal = await startTemporal();
    onTestFinished(() => temporal.kill());
    const { server, ca } = parseKubeconfig(await readFile(site.kubeconfig, 'utf8'));
    for (const name of ['bridge', 'worker'] as const) {
      const program = await startChartComponent(name, {
        kube,
        namespace: SYSTEM,
        folder,
        server,
        ca,
        temporal: `127.0.0.1:${ports.grpc}`,
      });
      onTestFinished(() => program.stop());
    }
    await shell(createPlan);
    await shell(runPlan);
    expect(await shell("kubectl get configmap hello -o jsonpath='{.data.by}'")).toBe('hello');
    expect((await fetch(`http://127.0.0.1:${ports.ui}/api/v1/namespaces/default`)).status).toBe(200);

    const waitForPhase = (phase: string) =>
      shell(`kubectl wait drplanexecution/wait-1 --for=jsonpath='{.status.phase}'=${phase} --timeout 120s`);
    const readRun = () => shell("kubectl get drplanexecution/wait-1 -o jsonpath='{.status.temporal.runId}'");
    await shell(WAITING_RUN);
    await waitForPhase('Running');
    const runId = await readRun();
    expect(runId).not.toBe('');
    await temporal.kill();
    temporal = await startTemporal();
    await shell(`kubectl patch configmap hello -p '{"data": {"by": "restart"}}'`);
    await waitForPhase('Succeeded');
    expect(await readRun()).toBe(runId);
    expect(await readFile(join(folder, 'bridge', 'bridge.log'), 'utf8')).not.toContain(
      'a different Temporal',
    );

    await shell(`helm uninstall drover --namespace ${SYSTEM}`);
    expect(await shell(`kubectl -n ${SYSTEM} get pvc -o name`)).toContain('drover-temporal-dev');
  },
);

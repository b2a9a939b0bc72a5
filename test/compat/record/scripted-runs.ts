import { isGrpcServiceError } from '@temporalio/client';
import { startScriptedTerraform } from '../../support/scripted-terraform.js';
import { startScriptedWorker } from '../../support/scripted.js';
import { servers } from '../../support/servers.js';
import { recordHistory } from './output.js';
import { runPlanScenarios } from './plan-scenarios.js';
import { runTerraformScenarios } from './terraform-scenarios.js';

const GRPC_NOT_FOUND = 5;

/** Records plans and Terraform runs whose activities are scripted, which reaches paths that real activities rarely take. */
export async function recordScriptedRuns(): Promise<void> {
  const plans = await startScriptedWorker(servers.temporal, servers.temporalNamespace);
  const terraform = await startScriptedTerraform(servers.temporal, servers.temporalNamespace);
  try {
    const workflowIds = [...(await runPlanScenarios(plans)), ...(await runTerraformScenarios(terraform))];
    for (const [name, workflowId] of workflowIds) {
      try {
        await recordHistory(name, await plans.client.workflow.getHandle(workflowId).fetchHistory());
      } catch (error) {
        // A scenario starts only some of the child workflows that a run can have.
        if (!isGrpcServiceError(error) || Number(error.code) !== GRPC_NOT_FOUND) throw error;
      }
    }
  } finally {
    await terraform.close();
    await plans.close();
  }
}

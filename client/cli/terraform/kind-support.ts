import type { TerraformRun } from '../../../api/terraform/schema/run.js';
import type { Workspace } from '../../../api/terraform/schema/workspace.js';
import { defineKindSupport, type KindSupport } from '../core/kind-support.js';

const SUPPORT: Partial<Record<string, KindSupport>> = {
  TerraformRun: defineKindSupport<TerraformRun>({
    loadDetails: async (subject, _, flags) =>
      (await import('./work/describe.js')).loadTfRunDetails(subject, flags),
    suggest: async (subject) => (await import('./next-steps.js')).suggestForTfRun(subject),
    async watch({ context, cluster, object }, { output, untilEnd }) {
      const { name, uid } = object.metadata;
      const { watchTfRun } = await import('./watch/watch-run.js');
      return watchTfRun(
        context,
        cluster.kube,
        { namespace: cluster.namespace, name, uid },
        { output, throughWaits: untilEnd },
      );
    },
  }),
  Workspace: defineKindSupport<Workspace>({
    loadDetails: async (subject) => (await import('./work/describe.js')).loadWorkspaceDetails(subject),
    suggest: async ({ object }, view) => (await import('./next-steps.js')).suggestForWorkspace(object, view),
  }),
};

export const findTerraformSupport = (kind: string): KindSupport => ({
  ...SUPPORT[kind],
  async loadColumns() {
    const { TERRAFORM_KINDS } = await import('../../../api/terraform/kinds.js');
    return TERRAFORM_KINDS.find((each) => each.kind === kind)?.columns ?? [];
  },
});

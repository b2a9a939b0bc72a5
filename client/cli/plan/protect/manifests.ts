/** Builds the files of `drover init --from-namespace` (O12.15). The functions are pure. */
import { isDeepStrictEqual } from 'node:util';
import { API_VERSION } from '../../../../api/core/group.js';
import { generateRbac } from '../rbac/generate.js';
import { readPlanFiles } from '../rbac/plan-files.js';
import { formatManifests } from '../rbac/roles.js';
import type { Application } from './application.js';
import { buildDataActions, buildTrafficActions, type Approvers } from './approvals.js';
import { COMMENT, formatCommented } from './commented-yaml.js';
import { nameAfter, namePlan, type Direction, type Side } from './direction.js';
import type { Site } from './site.js';
import {
  buildResumeActions,
  buildStartActions,
  buildStopActions,
  buildSuspendActions,
  buildWaitActions,
  type GeneratedAction,
} from './workflows.js';

export interface ProtectionSettings {
  /** The namespace of the plans, in Drover's cluster. */
  namespace: string;
  systemNamespace: string;
  approvers: Approvers;
  readsSecrets: boolean;
}

export interface GeneratedFile {
  file: string;
  purpose: string;
  content: string;
}

interface StageRule {
  name: string;
  description: string;
  build: (direction: Direction, approvers: Approvers) => GeneratedAction[];
  /** Users replace its actions, so it is in a file that a new workload does not change. */
  isManual?: true;
}

const STAGES: readonly StageRule[] = [
  {
    name: 'suspend',
    description: 'Checks the new site, and suspends what would undo or disturb the move.',
    build: buildSuspendActions,
  },
  {
    name: 'stop',
    description: 'Stops the old site, and waits until its pods have ended.',
    build: buildStopActions,
  },
  {
    name: 'data',
    description: 'Makes the data available at the new site.',
    build: ({ app }, who) => buildDataActions(app, who),
    isManual: true,
  },
  {
    name: 'start',
    description: 'Starts the new site with the recorded replica counts.',
    build: buildStartActions,
  },
  { name: 'wait', description: 'Waits until the new site is ready.', build: buildWaitActions },
  {
    name: 'traffic',
    description: 'Sends the traffic to the new site.',
    build: ({ app }, who) => buildTrafficActions(app, who),
    isManual: true,
  },
  { name: 'resume', description: 'Resumes what may run at the new site.', build: buildResumeActions },
];

const PARAMETERS: Record<Side, string> = {
  from: 'The site that the application leaves.',
  to: 'The site that it moves to.',
};

interface Workflow {
  name: string;
  stage: StageRule;
  actions: GeneratedAction[];
  /** The directions that use it. */
  users: readonly Direction[];
}

export function generateFiles(
  app: Application,
  [primary, standby]: readonly [Site, Site],
  settings: ProtectionSettings,
): GeneratedFile[] {
  const directions = [
    { app, from: primary, to: standby },
    { app, from: standby, to: primary },
  ];
  const workflows = STAGES.flatMap((stage) => buildWorkflows(stage, directions, settings));
  const format = (isManual: true | undefined): string =>
    formatCommented(
      workflows
        .filter(({ stage }) => stage.isManual === isManual)
        .map((one) => toWorkflowManifest(one, settings)),
    );
  const definitions = [
    {
      file: '10-workflows.yaml',
      purpose: 'the actions that stop and start the workloads',
      content: format(undefined),
    },
    {
      file: '20-data-and-traffic.yaml',
      purpose: 'the Approvals that you can replace with actions',
      content: format(true),
    },
    {
      file: '30-plans.yaml',
      purpose: 'one plan for each direction, with readiness checks',
      content: formatCommented(directions.map((one) => buildPlan(one, workflows, settings))),
    },
  ].filter(({ content }) => content !== '');
  const content = formatAccess(app, definitions, settings);
  return [
    { file: '00-access.yaml', purpose: "the plans' namespace, ServiceAccount and permissions", content },
    ...definitions,
  ];
}

/** The directions share a workflow unless the sites differ, for example in their GitOps objects. */
function buildWorkflows(
  stage: StageRule,
  directions: readonly Direction[],
  { approvers }: ProtectionSettings,
): Workflow[] {
  const own = directions
    .map((direction) => ({
      name: nameAfter(direction.app.namespace, 'to', direction.to.name, stage.name),
      stage,
      actions: stage.build(direction, approvers),
      users: [direction],
    }))
    .filter(({ actions }) => actions.length > 0);
  const [first, second] = own;
  return first !== undefined && isDeepStrictEqual(first.actions, second?.actions)
    ? [{ ...first, name: nameAfter(directions[0]?.app.namespace ?? '', stage.name), users: directions }]
    : own;
}

const listSidesRead = (workflows: readonly Workflow[]): Side[] =>
  (['from', 'to'] as const).filter((side) =>
    workflows.some(({ actions }) => JSON.stringify(actions).includes(`{{ .params.${side} }}`)),
  );

function toWorkflowManifest(workflow: Workflow, { namespace }: ProtectionSettings): object {
  const { name, stage, actions } = workflow;
  const parameters = listSidesRead([workflow]).map((side) => ({
    name: side,
    required: true,
    description: PARAMETERS[side],
  }));
  return {
    [COMMENT]: stage.description,
    apiVersion: API_VERSION,
    kind: 'DRWorkflow',
    metadata: { name, namespace },
    spec: { parameters: parameters.length === 0 ? undefined : parameters, actions },
  };
}

const nameAccount = ({ namespace }: Application): string => nameAfter(namespace, 'dr');

function buildPlan(
  direction: Direction,
  workflows: readonly Workflow[],
  { namespace }: ProtectionSettings,
): object {
  const { app, from, to } = direction;
  const own = workflows.filter(({ users }) => users.includes(direction));
  const toTarget = ({ name }: Site): object => ({ kubeconfigSecretRef: { name } });
  return {
    [COMMENT]: `If ${from.name} is down, run this plan with --run-mode Emergency.\nThe way back is the other plan, whose success makes this one Ready again.`,
    apiVersion: API_VERSION,
    kind: 'DRPlan',
    metadata: { name: namePlan(app, to), namespace },
    spec: {
      description: `Moves namespace ${app.namespace} from ${from.name} to ${to.name}.`,
      serviceAccountName: nameAccount(app),
      reversedBy: [namePlan(app, from)],
      globalParams: listSidesRead(own).map((side) => ({ name: side, value: direction[side].name })),
      readiness: {
        [COMMENT]:
          'Drover checks the steps every 30 minutes, and refuses a Planned run while they do not cover a workload.',
        assumeDown: [from.name],
        protects: {
          namespace: app.namespace,
          from: toTarget(from),
          to: toTarget(to),
          exclude: app.excluded.length === 0 ? undefined : app.excluded,
        },
      },
      stages: own.map(({ name, stage }) => ({ name: stage.name, workflows: [{ workflowRef: { name } }] })),
    },
  };
}

/** Reading the generated text back also validates it. */
function formatAccess(
  app: Application,
  definitions: readonly GeneratedFile[],
  settings: ProtectionSettings,
): string {
  const { namespace } = settings;
  const texts = definitions.map(({ file, content }) => ({ file, text: content }));
  const { management } = generateRbac(readPlanFiles({ texts, faults: [] }, namespace), {
    ...settings,
    params: [],
  });
  const own = formatManifests([
    { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } },
    { apiVersion: 'v1', kind: 'ServiceAccount', metadata: { name: nameAccount(app), namespace } },
  ]);
  return `${own}---\n# The rest is the output of "drover rbac" for these files.\n${formatManifests(management)}`;
}

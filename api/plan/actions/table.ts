/** The registry of action types, one line per type. */
import { approval } from './approval.js';
import type { ActionDescriptor } from './descriptor.js';
import { exec } from './exec.js';
import { globalization } from './globalization.js';
import { helmChart } from './helm-chart.js';
import { http } from './http.js';
import { job } from './job.js';
import { kubernetesResource } from './kubernetes-resource.js';
import { localization } from './localization.js';
import { notify } from './notify.js';
import { failover, relocate } from './placement.js';
import { plan } from './plan.js';
import { subscription } from './subscription.js';
import { terraform } from './terraform.js';
import { wait } from './wait.js';
import { workloads } from './workloads.js';

/** The descriptor of each type. CRDs, the API reference and messages use this order, so add new types at the end. */
export const ACTIONS = {
  HTTP: http,
  Job: job,
  Localization: localization,
  Globalization: globalization,
  HelmChart: helmChart,
  Subscription: subscription,
  KubernetesResource: kubernetesResource,
  Wait: wait,
  Notify: notify,
  Approval: approval,
  Plan: plan,
  Terraform: terraform,
  Failover: failover,
  Relocate: relocate,
  Exec: exec,
  Workloads: workloads,
} as const satisfies Record<string, ActionDescriptor>;

type Actions = typeof ACTIONS;

/** The type of an action (bcs-drplan-controller: Action). */
export type ActionType = keyof Actions;
/** A type that workflow code runs itself. */
export type StepType = WithTrait<'isStep'>;
/** A type that a handler runs in an activity. */
export type ActivityType = Exclude<ActionType, StepType>;
type WithTrait<Trait extends string> = {
  [T in ActionType]: Actions[T] extends { traits: Record<Trait, unknown> } ? T : never;
}[ActionType];

/** All action types, in table order. */
export const ACTION_TYPES = Object.keys(ACTIONS) as readonly ActionType[];

/** The types that a handler runs. */
export const ACTIVITY_TYPES: readonly ActivityType[] = ACTION_TYPES.filter(
  (type): type is ActivityType => descriptorOf(type).traits?.isStep !== true,
);

export function descriptorOf(type: ActionType): ActionDescriptor {
  return ACTIONS[type];
}

/** Whether a value names an action type that a run can execute. */
export function isActionType(type: unknown): type is ActionType {
  return typeof type === 'string' && Object.hasOwn(ACTIONS, type);
}

/** Like {@link descriptorOf}, but returns undefined for an unknown type. */
export const findDescriptor = (type: string | undefined): ActionDescriptor | undefined =>
  isActionType(type) ? descriptorOf(type) : undefined;

/** The action types whose descriptor satisfies a predicate. */
export const filterActionTypes = (predicate: (descriptor: ActionDescriptor) => boolean): ActionType[] =>
  ACTION_TYPES.filter((type) => predicate(descriptorOf(type)));

/** Schemas for the request bodies of runs. */
import { z } from 'zod';
import {
  NOTIFICATION_TYPES,
  targetEmailSchema,
} from '../../../../api/terraform/schema/notification-target.js';
import { isObject } from '../../../../api/core/json.js';
import { ENGINE_NAMES } from '../../../../api/terraform/engine/engine.js';
import type { EngineOptions } from '../../../../api/terraform/engine/options.js';
import type { PinnedSpecs } from '../../../../api/terraform/pinned-specs.js';
import { ENFORCEMENT_LEVELS, TASK_STAGES } from '../../../../api/terraform/schema/common.js';
import type {
  GrantRequest,
  ReleaseRequest,
  RunPermit,
  RunPin,
  SnapshotRequest,
  WorkspaceFacts,
} from '../../../../api/terraform/run-pin.js';
import type { SourceNotes } from '../../../../api/terraform/source/notes.js';
import { runTaskSpecSchema } from '../../../../api/terraform/schema/run-task.js';

const MAX_NAME = 253;
const MAX_TEXT = 4096;
const MAX_ADDRESSES = 100;
const MAX_TASKS = 100;

const name = z.string().min(1).max(MAX_NAME);
const text = z.string().max(MAX_TEXT);
const uid = z.string().regex(/^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/, 'must be a uid');
const digest = z.string().regex(/^[0-9a-f]{64}$/, 'must be 64 hexadecimal digits');
const turn = z.int().min(0);
const duration = z.int().min(1);

const seconds = z.int().min(0);
const key = z.object({ name, key: name });

const runTask = z.object({
  name,
  namespace: name,
  endpointUrl: text,
  stages: z.array(z.enum(TASK_STAGES)).max(TASK_STAGES.length),
  enforcementLevel: z.enum(ENFORCEMENT_LEVELS),
  enabled: z.boolean(),
  overridable: z.boolean(),
  timeoutSeconds: seconds.min(1),
  maxRunSeconds: seconds.min(1),
  payloadFormat: runTaskSpecSchema.shape.payloadFormat,
  hmacKeySecretRef: key.optional(),
  serviceAccountName: name.optional(),
});

export const pinnedTargetBody = z.object({
  name,
  namespace: name,
  notificationType: z.enum(NOTIFICATION_TYPES),
  email: targetEmailSchema.optional(),
  endpointUrl: text.optional(),
  endpointUrlFrom: key.optional(),
  secretRef: key.optional(),
  serviceAccountName: name.optional(),
  customHeaders: z.record(z.string(), text).optional(),
  events: z.array(name).max(MAX_TASKS),
  enabled: z.boolean(),
  retryCount: seconds,
  retryIntervalSeconds: seconds.min(1),
  timeoutSeconds: seconds.min(1),
});

export const pinBody: z.ZodType<RunPin> = z.object({
  run: uid,
  workspace: uid,
  namespace: name,
  runName: name,
  workspaceName: name,
  type: z.enum(['plan_only', 'plan_and_apply', 'drift_check']),
  isDestroy: z.boolean(),
  isReconcile: z.boolean(),
  targets: z.array(text).max(MAX_ADDRESSES),
  replace: z.array(text).max(MAX_ADDRESSES),
  engine: z.object({ name: z.enum(ENGINE_NAMES), version: name }),
  keepsEngine: z.boolean().optional(),
  workdir: text,
  // Passed through, because the runner that implements an option may be newer than this server.
  options: z.custom<EngineOptions>(isObject).optional(),
  executionMode: z.enum(['local', 'agent', 'k8s']),
  agentPool: name.optional(),
  planTimeoutMs: duration,
  killAfterMs: z.number().nonnegative().optional(),
  applyTimeoutMs: duration,
  about: z.object({ requester: text, createdAt: z.iso.datetime(), description: text.optional() }).optional(),
  tasks: z.array(runTask).max(MAX_TASKS).optional(),
  notifications: z.array(pinnedTargetBody).max(MAX_TASKS).optional(),
  // Not validated further, because only the bridge writes it and its readers know its shape.
  specs: z.custom<PinnedSpecs>(isObject).optional(),
});

export const snapshotBody: z.ZodType<SnapshotRequest> = z.object({
  archive: digest,
  variables: digest,
  commit: z
    .string()
    .regex(/^[0-9a-f]{40}([0-9a-f]{24})?$/)
    .optional(),
  commitMessage: text.optional(),
  // Passed through, because only workers write it and only the bridge and workers read it.
  notes: z.custom<SourceNotes>(isObject).optional(),
});

export const permitBody: z.ZodType<RunPermit> = z.object({
  planDigest: digest,
  answers: z.array(z.unknown()).max(MAX_ADDRESSES),
});

/** The body of `POST slot`. */
export const grantBody: z.ZodType<GrantRequest> = z.object({ turn });

export const releaseBody: z.ZodType<ReleaseRequest> = z.object({ turn });

export const workspaceBody: z.ZodType<WorkspaceFacts> = z.object({
  namespace: name,
  name,
  locked: z.object({ reason: text }).optional(),
  hasSecrets: z.boolean().optional(),
  namespaceCreated: z.iso.datetime().optional(),
});

export const freeBody: z.ZodType<{ turn: number }> = z.object({ turn });

export const addressesBody = z.object({ addresses: z.array(text) });

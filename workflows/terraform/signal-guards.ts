/**
 * Signal payloads are untrusted and may have any shape. An exception in a signal handler would stall the run while it
 * holds its slot.
 */
import { isObject } from '../../api/core/json.js';
import { OPERATION_STEPS } from '../../api/terraform/operation/terms.js';
import type { TaskResult, WaitingReason } from './contract.js';
import type { OperationReport } from './contract/activities.js';

const hasStringFields = (payload: unknown, ...fields: string[]): payload is Record<string, unknown> =>
  isObject(payload) && fields.every((field) => typeof payload[field] === 'string');

const isOperationUpdate = (payload: unknown): boolean =>
  isObject(payload) &&
  (payload.step === undefined || OPERATION_STEPS.some((step) => step === payload.step)) &&
  (payload.host === undefined || typeof payload.host === 'string') &&
  Array.isArray(payload.moves) &&
  payload.moves.every((move) => hasStringFields(move, 'address', 'action', 'status'));

/** Validates the payload of the `locked` signal. */
export const isWaitingReason = (payload: unknown): payload is WaitingReason & object =>
  hasStringFields(payload, 'reason', 'message');

/** Validates the payload of the `operation` signal. */
export const isOperationReport = (payload: unknown): payload is OperationReport & object =>
  hasStringFields(payload, 'operation') &&
  (payload.news === undefined || isOperationUpdate(payload.news)) &&
  (payload.waiting === undefined || isWaitingReason(payload.waiting));

/** Validates the payload of the `tasks` signal. */
export const areTaskResults = (payload: unknown): payload is TaskResult[] =>
  Array.isArray(payload) &&
  payload.every((result) => hasStringFields(result, 'name', 'stage', 'enforcementLevel', 'status'));

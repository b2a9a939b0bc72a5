/**
 * Signal payloads are untrusted and may have any shape. An exception in a signal handler would stall the run while it
 * holds its slot.
 */
import { isObject } from '../../api/core/json.js';
import { OPERATION_STEPS } from '../../api/terraform/operation-terms.js';
import type { TaskResult, Waiting } from './contract.js';
import type { OperationTold } from './contract-activities.js';

const hasTexts = (said: unknown, ...fields: string[]): said is Record<string, unknown> =>
  isObject(said) && fields.every((field) => typeof said[field] === 'string');

const isNews = (said: unknown): boolean =>
  isObject(said) &&
  (said.step === undefined || OPERATION_STEPS.some((step) => step === said.step)) &&
  (said.host === undefined || typeof said.host === 'string') &&
  Array.isArray(said.moves) &&
  said.moves.every((move) => hasTexts(move, 'address', 'action', 'status'));

/** Validates the payload of the `locked` signal. */
export const isWaiting = (said: unknown): said is Waiting & object => hasTexts(said, 'reason', 'message');

/** Validates the payload of the `operation` signal. */
export const isTold = (said: unknown): said is OperationTold & object =>
  hasTexts(said, 'operation') &&
  (said.news === undefined || isNews(said.news)) &&
  (said.waiting === undefined || isWaiting(said.waiting));

/** Validates the payload of the `tasks` signal. */
export const areTaskResults = (said: unknown): said is TaskResult[] =>
  Array.isArray(said) &&
  said.every((result) => hasTexts(result, 'name', 'stage', 'enforcementLevel', 'status'));

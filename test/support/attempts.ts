/** Helpers for tests of action attempts: the action driver and matchers. */
import { expect } from 'vitest';

export { connect, openActionTestEnvironment, createActionDriver } from './action-driver.js';
export type { ActionTestEnvironment, ActionDriver } from './action-driver.js';

/** Asymmetric matchers, typed as the strings that they match. */
export const containing = (text: string): string => expect.stringContaining(text) as string;
export const matching = (pattern: RegExp): string => expect.stringMatching(pattern) as string;

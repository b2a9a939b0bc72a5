/**
 * Ties each warning to its entry in `warnings/catalog.ts`. Validation, admission, preflight, Events and prompts accept
 * only the types of this file, so a warning without an entry does not compile. At run time these types are plain
 * strings, and nothing here loads the catalog, so workflow code can import this file.
 */
import type { WarningCode } from './warnings/catalog.js';

export type { WarningCode };

declare const CATALOGED: unique symbol;

interface Cataloged {
  readonly [CATALOGED]: true;
}

/** The text of a warning that has an entry in the catalog. */
export type Warning = string & Cataloged;

/** The type of a Kubernetes Event. One of type Warning comes from this file. */
export type EventType = 'Normal' | ('Warning' & Cataloged);

export const asWarning = (_code: WarningCode, text: string): Warning => text as Warning;

/** Gives a warning another text with the same meaning, such as one with a prefix. */
export const rewordWarning = (_warning: Warning, text: string): Warning => text as Warning;

/** Only for a text that another process or an operator wrote, such as a warning in a response of the API server. */
export const relayWarning = (text: string): Warning => text as Warning;

/** The reason that users see is the part of a code before its dot. */
export const reasonOfWarning = (code: WarningCode): string => code.replace(/\..*/, '');

const WARNING_TYPE = 'Warning' as EventType;

/** The type of an Event about a danger that stops nothing. */
export const warningEvent = (_code: WarningCode): EventType => WARNING_TYPE;

/** The type of an Event about something that has failed, was refused or is held. It needs no entry. */
export const FAILURE_EVENT = WARNING_TYPE;

/** The type of an Event whose text another process or an operator wrote. */
export const RELAYED_EVENT = WARNING_TYPE;

/** Marks a success that proves less than it seems to. */
export type Unproven = true & Cataloged;

export const unproven = (_code: WarningCode): Unproven => true as Unproven;

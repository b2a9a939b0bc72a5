/** A failure's message ends with the output of its command or pod. Events are read more widely, and leave it out. */

export const LAST_OUTPUT = 'last output';
export const LAST_LOG_LINES = 'last log lines';

const QUOTE = new RegExp(`; (?:${LAST_OUTPUT}|${LAST_LOG_LINES}): [^]*`);

export const withoutQuotedOutput = (message: string): string =>
  message.replace(QUOTE, '; its output is in the status');

/** The rest of the message has names, which a secret such as a connection string may contain too. */
export const redactQuotedOutput = (message: string, redact: (text: string) => string): string =>
  message.replace(QUOTE, redact);

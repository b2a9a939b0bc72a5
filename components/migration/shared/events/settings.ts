import { readFileSync } from 'node:fs';
import type { z } from 'zod';
import { group, optional } from '../../../../runtime/options/option.js';
import { path } from '../../../../runtime/options/types.js';

/** Where a program finds its transports. They are files, since they hold credentials. */
export const EVENT_TRANSPORTS = group('CloudEvents', {
  'kafka-config': optional(path, {
    means: 'JSON file with the brokers and the credentials for them',
    see: 'migration-events.md',
  }),
  'http-config': optional(path, {
    means: 'JSON file with the port to listen on, and URL and token of each peer',
    see: 'migration-events.md',
  }),
});

/** Reads such a file. @throws Error that names the field, and quotes nothing of the file */
export function readTransportConfig<T>(file: string, schema: z.ZodType<T>): T {
  const text = readFileSync(file, 'utf8');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error(`${file} is not JSON`);
  }
  const read = schema.safeParse(value);
  if (read.success) return read.data;
  throw new Error(
    `${file}: ${read.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; ')}`,
  );
}

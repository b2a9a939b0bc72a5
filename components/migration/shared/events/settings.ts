import { readFileSync } from 'node:fs';
import type { z } from 'zod';
import { group, optional } from '../../../../runtime/options/option.js';
import { path } from '../../../../runtime/options/types.js';

/** The transport options. They are file paths, because the configuration contains credentials. */
export const EVENT_TRANSPORT_OPTIONS = group('CloudEvents', {
  'kafka-config': optional(path, {
    description: 'JSON file with the Kafka brokers and their credentials',
    see: 'hub-migration/kafka.md',
  }),
  'http-config': optional(path, {
    description: "JSON file with the port to listen on and each peer's URL and token",
    see: 'hub-migration/cloudevents.md',
  }),
});

/**
 * Reads and validates a transport configuration file.
 *
 * @throws an Error that names the invalid field without quoting the file's contents
 */
export function readTransportConfig<T>(file: string, schema: z.ZodType<T>): T {
  const text = readFileSync(file, 'utf8');
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    throw new Error(`${file} is not JSON`);
  }
  const result = schema.safeParse(value);
  if (result.success) return result.data;
  throw new Error(
    `${file}: ${result.error.issues.map((issue) => `${issue.path.join('.')}: ${issue.message}`).join('; ')}`,
  );
}

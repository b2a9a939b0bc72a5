/** Stores and reads JSON documents that fit in memory. */
import { Readable } from 'node:stream';
import { json } from 'node:stream/consumers';
import type { ContentStore } from '../store/contents.js';
import type { StoredContent } from '../store/rows.js';

export const storeJsonContent = (
  contents: ContentStore,
  workspace: string,
  value: unknown,
): Promise<StoredContent> => contents.keep(workspace, Readable.from([Buffer.from(JSON.stringify(value))]));

export const readJsonContent = <T>(
  contents: ContentStore,
  workspace: string,
  content: StoredContent,
): Promise<T> => json(contents.read(workspace, content)) as Promise<T>;

import { randomBytes } from 'node:crypto';

export const unique = (prefix: string): string => `${prefix}-${randomBytes(4).toString('hex')}`;

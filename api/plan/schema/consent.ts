import { z } from 'zod';
import { MAX_ACCEPT_ENTRIES } from '../consent.js';

/** A list of risks, each as `Reason:subject`. */
export const riskListField = (description: string): z.ZodOptional<z.ZodArray<z.ZodString>> =>
  z.array(z.string().min(1).max(1024)).max(MAX_ACCEPT_ENTRIES).optional().describe(description);

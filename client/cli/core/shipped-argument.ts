import { shippedPath } from '../../../runtime/shipped-path.js';
import { quoted } from './context.js';

/** Returns the real path of a packaged file, shell-quoted for use in a suggested command. */
export const shippedArgument = (file: string): string => quoted(shippedPath(file));

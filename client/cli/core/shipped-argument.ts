import { shippedPath } from '../../../runtime/shipped-path.js';
import { quoteShellWord } from './context.js';

/** Returns the real path of a packaged file, shell-quoted for use in a suggested command. */
export const shippedArgument = (file: string): string => quoteShellWord(shippedPath(file));

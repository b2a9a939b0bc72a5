import { shippedPath } from '../../../runtime/shipped-path.js';
import { quoted } from './context.js';

/** A file of the package as an argument of a suggested command: its real path, quoted for the shell. */
export const shippedArgument = (file: string): string => quoted(shippedPath(file));

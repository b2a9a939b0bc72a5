import { followPages } from './follow.js';

followPages('systems');

import { followPages } from './follow.js';

followPages('operate');

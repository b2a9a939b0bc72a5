import { followPages } from './follow.js';

followPages('onCall');

import { followPages } from './follow.js';

followPages('examples');

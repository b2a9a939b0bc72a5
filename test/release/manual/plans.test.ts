import { followPages } from './follow.js';

followPages('plans');

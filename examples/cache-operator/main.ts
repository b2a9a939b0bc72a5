import { runOperator } from 'drover/operator';
import cache from './operator.js';

await runOperator(cache);

import { runOperator } from 'drover/operator';
import operator from './operator.js';

await runOperator(operator);

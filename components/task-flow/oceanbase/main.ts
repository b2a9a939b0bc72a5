import { runOperator } from 'drover/operator';
import oceanbase from './operator.js';

await runOperator(oceanbase);

/**
 * The field manager of all the simulator's writes. It differs from Drover's own field managers, which tests check for.
 */
export const simulatorFieldManager = 'clusternet-simulator';

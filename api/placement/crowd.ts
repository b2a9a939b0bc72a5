/** The number of simultaneous moves from which Drover favors the speed of all over the detail of each (P11.6). */
export const CROWD_SIZE = 10;

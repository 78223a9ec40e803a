/** The clock of controllers. It is defined in kube, the layer below, because lists and Leases wait as well. */
export { type Clock, pause, systemClock } from '../../kube/clock.ts';

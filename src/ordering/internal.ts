/** What other modules share with this one. It is no entry point of the package, and no promise to users. */
export { callMachine, type MachineResult, machineFailure, machineInput, recalledResult, rememberedAnswer } from './machine-call.ts';

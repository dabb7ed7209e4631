export { judgeScenario, smallerScenario } from './real-clock.ts';

/** What the tests of several modules need from this module. */
export { statementsOf } from './sql-files/send-mysql.ts';

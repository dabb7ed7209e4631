/** The entry point `lightcone/protocols/chain`. */
export {
  Chain,
  type ChainConfig,
  type ChainMessage,
  type ChainRecord,
  chainMessages,
  chainRecords,
  chainTimers,
  type Line,
  type Values,
  type Write,
} from '../../protocols/chain/index.ts';

SELECT lo_from_bytea(3097746325, E'\\x5d37d954af2f48af89024ef83bbdb8f20001');
COMMENT ON LARGE OBJECT 3097746325 IS 'lightcone recover: the saved transactions that were put back';

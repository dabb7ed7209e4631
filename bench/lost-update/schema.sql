CREATE TABLE account AS SELECT 0 AS balance;

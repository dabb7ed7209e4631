-- postgres-migrations disable-transaction
CREATE INDEX CONCURRENTLY IF NOT EXISTS orders_by_date ON orders (created_at);

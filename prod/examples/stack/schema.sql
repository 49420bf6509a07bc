-- This runs again after each edit, while the old version still serves. A
-- rollback does not undo it, so only add to the schema.
create table if not exists orders (id bigserial primary key);

SET statement_timeout = 0;
SET lock_timeout = 0;
SET idle_in_transaction_session_timeout = 0;
SET client_encoding = 'UTF8';
SET standard_conforming_strings = on;
SELECT pg_catalog.set_config('search_path', '', false);
SET check_function_bodies = false;
SET xmloption = content;
SET client_min_messages = warning;
SET row_security = off;
CREATE SCHEMA lightcone;
SET default_tablespace = '';
SET default_table_access_method = heap;
CREATE TABLE lightcone.documents (
    collection text NOT NULL,
    name text NOT NULL COLLATE pg_catalog."C",
    document json NOT NULL
);
CREATE TABLE lightcone.events (
    "position" bigint NOT NULL,
    tx bigint DEFAULT ((pg_current_xact_id())::text)::bigint NOT NULL,
    stream text NOT NULL,
    version integer NOT NULL,
    type text NOT NULL,
    "time" bigint NOT NULL,
    data json NOT NULL,
    more json,
    checksum bigint
);
CREATE SEQUENCE lightcone.events_position_seq
    START WITH 1
    INCREMENT BY 1
    NO MINVALUE
    NO MAXVALUE
    CACHE 1;
ALTER SEQUENCE lightcone.events_position_seq OWNED BY lightcone.events."position";
CREATE TABLE lightcone.format (
    version integer NOT NULL
);
CREATE TABLE lightcone.tags (
    tag text NOT NULL,
    tx bigint NOT NULL,
    "position" bigint NOT NULL
);
ALTER TABLE ONLY lightcone.events ALTER COLUMN "position" SET DEFAULT nextval('lightcone.events_position_seq'::regclass);
INSERT INTO lightcone.documents VALUES ('snapshots', '["card",{"stream":"ann"}]', '{"state":{"opened":"1970-01-01T00:00:00.000Z","sum":1},"position":1,"version":1}');
INSERT INTO lightcone.documents VALUES ('commands', 'second', '{"stream":"ann","afterVersion":1,"upToVersion":2}');
INSERT INTO lightcone.documents VALUES ('subscriptions', 'mail', '5');
INSERT INTO lightcone.documents VALUES ('subscriptions', 'parcels', '"shared"');
INSERT INTO lightcone.documents VALUES ('subscription parcels', '3', '2');
INSERT INTO lightcone.documents VALUES ('subscription parcels', '12', '4');
INSERT INTO lightcone.documents VALUES ('subscription parcels', '1', '5');
INSERT INTO lightcone.documents VALUES ('total@1', 'ann', '3');
INSERT INTO lightcone.documents VALUES ('total@1', 'ben', '4');
INSERT INTO lightcone.documents VALUES ('total@1', 'cem', '8');
INSERT INTO lightcone.documents VALUES ('projections', 'total@1', '{"position":4,"caughtUp":true}');
INSERT INTO lightcone.events VALUES (1, 200725, 'ann', 1, 'Paid', 1797940801000, '{"cents":1,"note":"﻿Zoë \ud83d","at":"1970-01-01T00:00:00.000Z"}', '{"tags":["shop"],"metadata":{"agent":"a\u0000b"}}', 3992253941);
INSERT INTO lightcone.events VALUES (2, 200727, 'ann', 2, 'Paid', 1797940802000, '{"cents":2}', '{"tags":["shop"]}', 828883185);
INSERT INTO lightcone.events VALUES (4, 200731, 'cem', 1, 'Paid', 1797940804000, '{"cents":8}', '{"tags":["shop"]}', 1444279315);
INSERT INTO lightcone.events VALUES (5, 200730, 'ben', 1, 'Paid', 1797940805000, '{"cents":4}', '{"tags":["shop"]}', 245824926);
INSERT INTO lightcone.events VALUES (6, 200743, 'ann', 3, 'Paid', 1797940806000, '{"cents":16}', '{"tags":["shop"]}', 572091408);
INSERT INTO lightcone.events VALUES (7, 760, 'dora', 1, 'Paid', 1797940807000, '{"cents":32}', '{"tags":["shop"]}', 4241805894);
INSERT INTO lightcone.events VALUES (8, 761, 'ann', 4, 'Paid', 1797940808000, '{"cents":64}', '{"tags":["shop"]}', 3019811034);
INSERT INTO lightcone.format VALUES (1);
INSERT INTO lightcone.tags VALUES ('shop', 200725, 1);
INSERT INTO lightcone.tags VALUES ('shop', 200727, 2);
INSERT INTO lightcone.tags VALUES ('shop', 200731, 4);
INSERT INTO lightcone.tags VALUES ('shop', 200730, 5);
INSERT INTO lightcone.tags VALUES ('shop', 200743, 6);
INSERT INTO lightcone.tags VALUES ('shop', 760, 7);
INSERT INTO lightcone.tags VALUES ('shop', 761, 8);
SELECT pg_catalog.setval('lightcone.events_position_seq', 8, true);
ALTER TABLE ONLY lightcone.documents
    ADD CONSTRAINT documents_pkey PRIMARY KEY (collection, name);
ALTER TABLE ONLY lightcone.events
    ADD CONSTRAINT events_pkey PRIMARY KEY ("position");
ALTER TABLE ONLY lightcone.events
    ADD CONSTRAINT events_stream_version_key UNIQUE (stream, version);
ALTER TABLE ONLY lightcone.tags
    ADD CONSTRAINT tags_pkey PRIMARY KEY (tag, tx, "position");
CREATE UNIQUE INDEX events_in_order ON lightcone.events USING btree (tx, "position");

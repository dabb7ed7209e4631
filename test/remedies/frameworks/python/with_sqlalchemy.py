import os

from sqlalchemy import Column, Integer, Text, create_engine, event, func, select, text
from sqlalchemy.dialects.postgresql import insert
from sqlalchemy.orm import Session, declarative_base

from server import ADVISORY_LOCK, SQLITE_FILE, retry, serve

engine = create_engine(f'sqlite:///{SQLITE_FILE}' if SQLITE_FILE else 'postgresql+psycopg2://')
if os.environ.get('FIX') == 'immediate':
    event.listen(engine, "begin", lambda connection: connection.exec_driver_sql('BEGIN IMMEDIATE'))
Base = declarative_base()


def model(table, **columns):
    return type(table, (Base,), {'__tablename__': table, **columns})


Item = model('items', id=Column(Integer, primary_key=True), stock=Column(Integer))
Booking = model('bookings', id=Column(Integer, primary_key=True), room_id=Column(Integer))
Member = model('members', id=Column(Integer, primary_key=True), name=Column(Text))
Tag = model('tags', name=Column(Text, primary_key=True))


def buy(session):
    item = session.scalar(select(Item).where(Item.id == 1))
    item.stock -= 1


def buy_lock(session):
    item = session.scalar(select(Item).where(Item.id == 1).with_for_update())
    item.stock -= 1


def buy_compute(session):
    item = session.scalar(select(Item).where(Item.id == 1))
    item.stock = Item.stock - 1


buy_immediate = buy


def book(session):
    if session.scalar(select(func.count()).select_from(Booking).where(Booking.room_id == 1)) >= 1:
        return False
    session.add(Booking(room_id=1))


def book_isolation(session):
    session.connection(execution_options={"isolation_level": "SERIALIZABLE"})
    return book(session)


def join(session):
    with Session(engine) as reader:
        if reader.scalar(select(Member).where(Member.name == 'ann')):
            return False
    session.add(Member(name='ann'))


def join_statement(session):
    session.execute(text(ADVISORY_LOCK))
    if session.scalar(select(Member).where(Member.name == 'ann')):
        return False
    session.add(Member(name='ann'))


def tag(session):
    if not session.get(Tag, 'new'):
        session.add(Tag(name='new'))


def tag_upsert(session):
    if not session.get(Tag, 'new'):
        session.execute(insert(Tag).values(name='new').on_conflict_do_nothing())


def in_session(handler):
    def run():
        with Session(engine) as session, session.begin():
            return handler(session)

    return (lambda: retry(run)) if handler is book_isolation else run


serve({name: in_session(handler) for name, handler in globals().items()})

<?php
// Serves POST /NAME with the handler of that name. A handler returns false to refuse.
require 'Illuminate/Database/autoload.php';

use Illuminate\Database\Capsule\Manager as DB;
use Illuminate\Database\Eloquent\Model;

if ($_SERVER['REQUEST_METHOD'] !== 'POST') exit;
$manager = new DB();
$manager->addConnection(['url' => getenv('DATABASE_URL')]);
$manager->setAsGlobal();
$manager->bootEloquent();

class Row extends Model { public $timestamps = false; protected $guarded = []; }
class Item extends Row {}
class Booking extends Row {}
class Member extends Row {}
class Tag extends Row { public $incrementing = false; }

function book($isSerializable, $attempts) {
    return DB::transaction(function () use ($isSerializable) {
        if ($isSerializable) DB::statement('SET TRANSACTION ISOLATION LEVEL SERIALIZABLE');
        if (Booking::where('room_id', 1)->count() >= 1) return false;
        Booking::create(['room_id' => 1]);
    }, $attempts);
}

function addMember() {
    if (Member::where('name', 'ann')->first()) return false;
    Member::create(['name' => 'ann']);
}

$handlers = [
    'buy' => function () {
        $item = Item::find(1);
        $item->update(['stock' => $item->stock - 1]);
    },
    'buy_lock' => fn () => DB::transaction(function () {
        $item = Item::query()->lockForUpdate()->find(1);
        $item->update(['stock' => $item->stock - 1]);
    }),
    'buy_compute' => fn () => Item::find(1)->increment('stock', -1),
    'book' => fn () => book(false, 1),
    'book_isolation' => fn () => book(true, 10),
    'join' => fn () => addMember(),
    'join_statement' => fn () => DB::transaction(function () {
        DB::statement("SELECT pg_advisory_xact_lock(hashtext('members'))");
        return addMember();
    }),
    'tag' => function () {
        if (Tag::where('name', 'new')->first()) return;
        Tag::create(['name' => 'new']);
    },
    'tag_upsert' => function () {
        if (Tag::where('name', 'new')->first()) return;
        Tag::insertOrIgnore(['name' => 'new']);
    },
];
http_response_code($handlers[substr($_SERVER['REQUEST_URI'], 1)]() === false ? 409 : 200);

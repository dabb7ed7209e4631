# Serves POST /NAME with the method of that name. A method returns false to refuse.
require 'active_record'
require 'webrick'

ActiveRecord::Base.establish_connection(ENV['DATABASE_URL'])
class Item < ActiveRecord::Base; end
class Booking < ActiveRecord::Base; end
class Member < ActiveRecord::Base; end
class Tag < ActiveRecord::Base; end
# Reads the schema now, because a trial cannot set an isolation level after such a query.
Booking.new

class Shop
  def buy
    item = Item.find(1)
    item.update_column(:stock, item.stock - 1)
  end

  def buy_lock
    Item.transaction do
      item = Item.lock.find(1)
      item.update_column(:stock, item.stock - 1)
    end
  end

  def buy_compute
    Item.update_counters(Item.find(1).id, stock: -1)
  end

  def book(**options)
    Booking.transaction(**options) do
      next false if Booking.where(room_id: 1).count >= 1
      Booking.create!(room_id: 1)
    end
  end

  def book_isolation
    book(isolation: :serializable)
  rescue ActiveRecord::SerializationFailure
    retry
  end

  def join
    return false if Member.exists?(name: 'ann')
    Member.create!(name: 'ann')
  end

  def join_statement
    Member.transaction do
      Member.connection.execute("SELECT pg_advisory_xact_lock(hashtext('members'))")
      join
    end
  end

  def tag
    return if Tag.exists?(name: 'new')
    Tag.create!(name: 'new')
  end

  def tag_upsert
    return if Tag.exists?(name: 'new')
    Tag.insert({ name: 'new' })
  end
end

server = WEBrick::HTTPServer.new(BindAddress: '127.0.0.1', Port: ENV['PORT'], AccessLog: [])
server.mount_proc('/') do |request, response|
  next unless request.request_method == 'POST'
  result = ActiveRecord::Base.connection_pool.with_connection { Shop.new.public_send(request.path[1..]) }
  response.status = result == false ? 409 : 200
end
server.start

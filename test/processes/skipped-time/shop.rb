# See shop.mjs.
require 'net/http'
require 'securerandom'

FIXED = ENV['FIXED'] == '1'
DAY = 86_400

def redis(command)
  url = URI(ENV['REDIS_URL'])
  words = command.split
  TCPSocket.open(url.host, url.port) do |socket|
    socket.write("*#{words.size}\r\n#{words.map { |word| "$#{word.size}\r\n#{word}\r\n" }.join}")
    socket.gets.chomp
  end
end

def bank(path, headers = {}, timeout = nil)
  Net::HTTP.start('bank.example', read_timeout: timeout) { |http| http.post("/#{path}", '{}', headers) }
end

def pay_out
  return 409 if redis('SET lock taken NX PX 30000') != '+OK'

  renewal = Thread.new { redis('PEXPIRE lock 30000') while FIXED && sleep(10) }
  is_due = redis('EXISTS paid') == ':0'
  bank('payouts') && redis('SET paid yes') if is_due
  renewal.kill
  redis('DEL lock')
  is_due ? 200 : 409
end

def charge
  headers = FIXED ? { 'Idempotency-Key' => SecureRandom.uuid } : {}
  bank('charges', headers, 20) && 200
rescue Net::ReadTimeout
  bank('charges', headers) && 200
end

def subscribe = redis('SET subscribed yes') && 200

def send_statements
  loop do
    sleep(DAY - ((Time.now.to_f - (3 * 3600)) % DAY) + 0.05)
    next if FIXED && redis("SET day:#{Time.now.to_i / DAY} taken NX") != '+OK'

    bank('statements') if redis('EXISTS subscribed') == ':1'
  end
end

ROUTES = { '/payOut' => :pay_out, '/charge' => :charge, '/subscribe' => :subscribe }.freeze
Thread.new { send_statements } if ENV['BUG'] == 'daily'
server = TCPServer.new('127.0.0.1', ENV['PORT'])
loop do
  Thread.new(server.accept) do |client|
    route = ROUTES[client.gets("\r\n\r\n").to_s.split[1]]
    client.write("HTTP/1.1 #{route ? send(route) : 404} Done\r\ncontent-length: 0\r\nconnection: close\r\n\r\n")
    client.close
  end
end

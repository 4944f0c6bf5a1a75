# Steady load on Sidekiq, for `sidekiq -r`. Prints the lock of a job that it has lost.
# With SET_UP=pool or inline, it prints the lock of one live job that this Redis does not have.
# sidekiq-unique-jobs is not in Debian, so the middleware here writes its until_executed lock.
require 'digest'
require 'sidekiq/api'

class TakeLock
  def call(_class, job, _queue, _pool)
    job['lock_digest'] = "uniquejobs:#{Digest::MD5.hexdigest(job['args'].to_s)}"
    script = "if redis.call('HEXISTS', KEYS[1], ARGV[1]) == 1 then return 1 end
      if redis.call('EXISTS', KEYS[1]) == 1 then return 0 end
      return redis.call('HSET', KEYS[1], ARGV[1], ARGV[2])"
    keys = ["#{job['lock_digest']}:LOCKED"]
    yield if Sidekiq.redis { |redis| redis.eval(script, keys, [job['jid'], Time.now.to_f]) } == 1
  end
end

class ReleaseLock
  def call(_worker, job, _queue)
    yield
    Sidekiq.redis { |redis| redis.hdel("#{job['lock_digest']}:LOCKED", job['jid']) }
  end
end

class Sync
  include Sidekiq::Worker
  sidekiq_options retry: 1000
  sidekiq_retry_in { 1 }

  def perform(_account)
    sleep(rand(5).zero? ? 4 : rand * 0.5)
    raise 'try again' if rand(5).zero?
  end
end

class Slow
  include Sidekiq::Worker

  def self.announce
    puts "live uniquejobs:#{Digest::MD5.hexdigest([7].to_s)}"
    $stdout.flush
  end

  def perform(_account)
    Slow.announce
    sleep
  end
end

# perform_inline of Sidekiq 6.4 expects this from ActiveSupport.
String.define_method(:constantize) { Object.const_get(self) }

def start_elsewhere(set_up)
  return Thread.new { Slow.perform_inline(7) } if set_up == 'inline'

  Slow.sidekiq_options pool: ConnectionPool.new { Redis.new(url: "#{ENV['REDIS_URL']}/2") }
  Slow.perform_async(7)
  Slow.announce
end

Sidekiq.configure_server do |config|
  config.logger.level = Logger::FATAL
  config.options[:poll_interval_average] = 0.5
  config.client_middleware { |chain| chain.add TakeLock }
  config.server_middleware { |chain| chain.add ReleaseLock }
  config.on(:startup) do
    next start_elsewhere(ENV['SET_UP']) if ENV['SET_UP']

    Sync.set(queue: 'idle').perform_async('lost')
    idle = Sidekiq::Queue.new('idle')
    name = idle.first['lock_digest']
    idle.clear
    puts "lost #{name}"
    $stdout.flush
    Thread.new do
      loop do
        # A new lock would make the search wait anyway, and so hide a missing wait for the heartbeat.
        Sync.perform_in(5 + rand, rand(150))
        sleep 0.02
      end
    end
  end
end

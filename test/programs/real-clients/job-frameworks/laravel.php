<?php
// Steady load on Laravel's Redis queue: PORT. Prints the lock of a job that it has lost.
// With SET_UP=onConnection or afterResponse, it prints the lock of one running job that is in no queue here.
require 'Illuminate/autoload.php';

use Illuminate\Contracts\Queue\{ShouldBeUnique, ShouldQueue};

class Sync implements ShouldQueue, ShouldBeUnique
{
    use Illuminate\Bus\Queueable, Illuminate\Foundation\Bus\Dispatchable, Illuminate\Queue\InteractsWithQueue;

    public function __construct(private int $account) {}

    public function uniqueId() { return $this->account; }

    public function handle()
    {
        usleep(random_int(0, 60_000));
        if (random_int(0, 3) === 0) $this->release(random_int(0, 1));
    }
}

class Lost extends Sync {}

class Slow extends Sync
{
    public function handle()
    {
        echo "live shop_database_shop_cache:laravel_unique_job:Slow7\n";
        sleep(600);
    }
}

$app = new Illuminate\Foundation\Application(__DIR__);
$app->instance('config', new Illuminate\Config\Repository([
    'cache' => ['default' => 'redis', 'prefix' => 'shop_cache', 'stores' => ['redis' => ['driver' => 'redis']]],
    'queue' => ['default' => 'redis', 'connections' => [
        'redis' => ['driver' => 'redis', 'queue' => 'default'],
        'other' => ['driver' => 'redis', 'queue' => 'default', 'connection' => 'other'],
        'sync' => ['driver' => 'sync'],
    ]],
    'database' => ['redis' => [
        'client' => 'phpredis',
        'options' => ['prefix' => 'shop_database_'],
        'default' => ['host' => '127.0.0.1', 'port' => (int) $argv[1]],
        'other' => ['host' => '127.0.0.1', 'port' => (int) $argv[1], 'database' => 2],
    ]],
]));
foreach (['Cache\Cache', 'Redis\Redis', 'Bus\Bus', 'Queue\Queue'] as $name) $app->register("Illuminate\\{$name}ServiceProvider");
$queue = $app['queue']->connection();

if (getenv('SET_UP') === 'onConnection') {
    Slow::dispatch(7)->onConnection('other');
    $app['queue']->connection('other')->pop()->fire();
} elseif (getenv('SET_UP') === 'afterResponse') {
    Slow::dispatch(7)->afterResponse();
    $app->terminate();
}

Lost::dispatch(1)->onQueue('idle');
$queue->clear('idle');
echo "lost shop_database_shop_cache:laravel_unique_job:Lost1\n";
while (true) {
    for ($count = 0; $count < 3; $count++) Sync::dispatch(random_int(100, 199))->delay(random_int(0, 1) ?: null);
    $queue->pop()?->fire();
}

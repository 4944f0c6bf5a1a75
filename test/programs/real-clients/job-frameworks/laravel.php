<?php
// Steady load on Laravel's Redis queue: PORT. Prints the lock of a job that it has lost.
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

$app = new Illuminate\Foundation\Application(__DIR__);
$app->instance('config', new Illuminate\Config\Repository([
    'cache' => ['default' => 'redis', 'prefix' => 'shop_cache', 'stores' => ['redis' => ['driver' => 'redis']]],
    'queue' => ['default' => 'redis', 'connections' => ['redis' => ['driver' => 'redis', 'queue' => 'default']]],
    'database' => ['redis' => [
        'client' => 'phpredis',
        'options' => ['prefix' => 'shop_database_'],
        'default' => ['host' => '127.0.0.1', 'port' => (int) $argv[1]],
    ]],
]));
foreach (['Cache\Cache', 'Redis\Redis', 'Bus\Bus', 'Queue\Queue'] as $name) $app->register("Illuminate\\{$name}ServiceProvider");
$queue = $app['queue']->connection();

Lost::dispatch(1)->onQueue('idle');
$queue->clear('idle');
echo "lost shop_database_shop_cache:laravel_unique_job:Lost1\n";
while (true) {
    for ($count = 0; $count < 3; $count++) Sync::dispatch(random_int(100, 199))->delay(random_int(0, 1) ?: null);
    $queue->pop()?->fire();
}

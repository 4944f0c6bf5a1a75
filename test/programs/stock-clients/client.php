<?php
// Adds 1 to a balance, or posts a charge, with a stock configuration. The argument names the extension.
$api = 'https://api.example.com/charges';
$deposit = 'UPDATE wallet SET balance = balance + 1';

function post_with_curl(string $url): string|false {
    $request = curl_init($url);
    curl_setopt_array($request, [CURLOPT_POSTFIELDS => '', CURLOPT_RETURNTRANSFER => true]);
    return curl_exec($request);
}

function increment(): int|false {
    $redis = new Redis();
    $redis->connect('cache');
    return $redis->auth('whatever') && $redis->select(2) ? $redis->incr('balance') : false;
}

$result = match ($argv[1]) {
    'streams' => file_get_contents($api, false, stream_context_create(['http' => ['method' => 'POST']])),
    'curl' => post_with_curl($api),
    'pgsql', 'mysql' => (new PDO("$argv[1]:host=db;dbname=shop_development", 'shop', 'whatever'))->exec($deposit),
    'redis' => increment(),
};
exit($result === false ? 1 : 0);

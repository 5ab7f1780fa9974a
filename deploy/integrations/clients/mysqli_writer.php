<?php
// Usage: MYSQL_PWD=… php mysqli_writer.php HOST PORT request|worker
// Writes and prints one line per attempt. `request` connects for each write, like a web page.
// `worker` keeps its connection, like a queue worker. SETTINGS=1 enables the settings for fast
// failover; copy them into your application. TLS=1 encrypts without verifying the certificate.
[, $host, $port, $kind] = $argv;
$settings = getenv('SETTINGS') !== false;
$lost = [2002, 2006, 2013];
if ($settings) {
    // Reconnect if the server has become read-only.
    $lost = [...$lost, 1290, 1836];
}

function connect(string $host, int $port, bool $settings): mysqli
{
    $new = mysqli_init();
    if ($settings) {
        // In seconds (defaults: one minute and one day). The read timeout must exceed your longest
        // statement.
        $new->options(MYSQLI_OPT_CONNECT_TIMEOUT, 2);
        $new->options(MYSQLI_OPT_READ_TIMEOUT, 10);
    }
    $flags = getenv('TLS') !== false ? MYSQLI_CLIENT_SSL | MYSQLI_CLIENT_SSL_DONT_VERIFY_SERVER_CERT : 0;
    $new->real_connect($host, getenv('MYSQL_USER') ?: 'app', getenv('MYSQL_PWD') ?: '', 'demo', $port, null, $flags);
    return $new;
}

mysqli_report(MYSQLI_REPORT_ERROR | MYSQLI_REPORT_STRICT);
$connection = null;
while (true) {
    [$server, $what, $error] = ['-', 'ok', ''];
    $note = bin2hex(random_bytes(16));
    try {
        $connection ??= connect($host, (int) $port, $settings);
        $server = $connection->query('SELECT @@server_id')->fetch_row()[0];
        $connection->query("INSERT INTO notes (note) VALUES ('$note')");
    } catch (mysqli_sql_exception $e) {
        [$what, $error] = ['failed', $e->getCode() . ' ' . preg_replace('/\s+/', ' ', $e->getMessage())];
        if (in_array($e->getCode(), $lost)) {
            $connection = null;
        }
    }
    if ($kind === 'request') {
        $connection = null;
    }
    printf("%.0f\t1\t%s\t%s\t%s\t%s\n", microtime(true) * 1000, $what, $server, $note, $error);
    usleep(100_000);
}

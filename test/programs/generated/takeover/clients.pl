# The Redis and PostgreSQL clients of a generated job. LOCK and DB hold their addresses, as IP:PORT.
# It loads no module, because that would take longer than the job. Any error ends the job with code 70.

my ($inet, $stream) = (2, 1);
my $max_attempts = 50;
my ($lock, $database);

$SIG{PIPE} = 'IGNORE';

sub fail {
  print STDERR "@_\n";
  exit 70;
}

sub connect_to {
  my ($host, $port) = split /:/, shift;
  socket(my $socket, $inet, $stream, 0) or fail("socket: $!");
  my $address = pack('S n C4 x8', $inet, $port, split(/\./, $host));
  return connect($socket, $address) ? $socket : undef;
}

# Returns a status or a number, or undef for nil. After a failover, it sends the command to the new primary.
sub redis {
  my $command = '*' . @_ . "\r\n" . join('', map { '$' . length($_) . "\r\n$_\r\n" } @_);
  for (1 .. $max_attempts) {
    $lock //= connect_to($ENV{LOCK});
    my $reply = $lock && syswrite($lock, $command) && readline($lock);
    if ($reply) {
      return undef if $reply eq "\$-1\r\n";
      return $1 if $reply =~ /^[+:](.*)\r\n/;
      fail("Redis: $reply");
    }
    undef $lock;
    select(undef, undef, undef, 0.02);
  }
  fail('Redis does not answer');
}

sub send_message {
  my ($type, $body) = @_;
  syswrite($database, $type . pack('N', 4 + length $body) . $body) or fail("PostgreSQL: $!");
}

sub read_result {
  my $result;
  while (read($database, my $header, 5)) {
    my ($type, $length) = unpack('a N', $header);
    read($database, my $body, $length - 4);
    fail("PostgreSQL: $body") if $type eq 'E';
    $result //= unpack('x2 N/a', $body) if $type eq 'D';
    $result //= $1 if $type eq 'C' && $body =~ /^UPDATE ([1-9]\d*)/;
    return $result if $type eq 'Z';
  }
  fail('PostgreSQL closed the connection');
}

# Returns the first value, or else the number of changed rows, or undef if no row matched.
sub sql {
  my ($statement) = @_;
  send_message('Q', "$statement\0");
  return read_result();
}

$database = connect_to($ENV{DB}) or fail("PostgreSQL: $!");
send_message('', pack('n n', 3, 0) . "user\0postgres\0\0");
read_result();

1;

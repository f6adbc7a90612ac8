# shellcheck shell=bash
# shellcheck disable=SC2016
# prompt.bash: an interactive bash, and small stand-ins for programs that use the terminal, for a
# bats file that has loaded rlock.bash and pty.bash.

stand_in() { # NAME INTERPRETER TEXT
  printf '#!/usr/bin/env %s\n%s\n' "$2" "$3" >"$T/bin/$1"
  chmod +x "$T/bin/$1"
}

# prompt_setup: starts the shell in T, with these programs in its PATH.
prompt_setup() {
  mkdir "$T/bin"
  cd "$T" || return
  PATH=$T/bin:$PATH
  stand_in lock sh 'exec "$RLOCK" -k "$K" "$@"'
  stand_in lock2 sh 'exec "$RLOCK" -k "$K.2" "$@"'
  stand_in await perl 'select undef, undef, undef, 0.02 until -e $ARGV[0]'
  # ask [stay]: reads a line.  With an argument, it then runs until Ctrl-C.
  stand_in ask dash 'trap "exit 1" INT; echo ready; read -r a; echo "got $a"
    while [ "$1" ]; do sleep 0.02; done'

  # pv, rsync, git and Ansible check whether they are in the foreground.
  stand_in place perl 'use POSIX; open T, "/dev/tty"; print tcgetpgrp(fileno T) == getpgrp ? "FORE\n" : "BACK\n"'
  stand_in playbook dash 'if [ "$(place)" = FORE ]; then ask; else echo not interactive; fi'

  # These change the terminal's modes, and catch SIGTTOU.  Docker just tries again, top sends itself
  # SIGSTOP, and ssh raises the signal again.  The delay puts that after rlock's first SIGCONT.
  local modes='use POSIX; $| = 1; sub late { select undef, undef, undef, 0.1 }
    $t = POSIX::Termios->new; $t->getattr(0); 1 until $t->setattr(0, TCSANOW);
    print "ready\n";'
  local reads='$a = <STDIN>; print "got $a"'
  # Perl would not handle a SIGTSTP that comes just before the read until there is input.
  local polls='1 until select(my $stdin = "\1", undef, undef, 0.02) > 0;'
  stand_in like-docker perl '$SIG{TTOU} = $SIG{TTIN} = sub {};'"$modes$reads"
  stand_in like-top perl '$SIG{TTOU} = $SIG{TSTP} = sub { late(); kill STOP => $$ };'"$modes$polls$reads"
  stand_in like-ssh perl '$SIG{TTOU} = sub { late(); $SIG{TTOU} = "DEFAULT"; kill TTOU => $$ };'"$modes$reads"
  stand_in like-vim dash 'stty -icanon -isig -echo; echo ready; head -c 1 >/dev/null; stty sane
    kill -TSTP 0; ask'
  stand_in like-sudo sh 'exec python3 -I -S "$RLOCK_TESTS/progs/own_pty.py" "$@"'

  # count [COMMAND...]: counts SIGINT and SIGTERM until the command ends, or the file `end` exists.
  stand_in count perl 'use POSIX; $| = 1; $n = 0;
    sigaction $_, POSIX::SigAction->new(sub { $n++ }) for SIGINT, SIGTERM;
    if (@ARGV) { fork or exec @ARGV; wait; print "caller got $n\n"; exit }
    print "ready\n"; select undef, undef, undef, 0.02 until $n;
    print "signaled\n"; select undef, undef, undef, 0.02 until -e "end"; print "command got $n\n"'
  # A reader in a pipeline that survives Ctrl-C.
  stand_in reader sh 'trap "" INT; exec cat'
  pty_start
}

# shows LINE PATTERN: the line prints this, and succeeds.
shows() {
  types "$1"
  sees "^$2\$"
  prompts 0
}

# answers: the program gets a line from the terminal, and then the job succeeds.
answers() {
  presses 'yes\n'
  sees 'got yes'
  prompts 0
}

# asks LINE: the same for the program that this line starts.
asks() {
  types "$1"
  sees ready
  answers
}

suspends_and_resumes() {
  presses '\x1a'
  prompts '1(47|48)'
  types fg
  handed_over
}

# counts_one_ctrl_c LINE: in `count LINE`, the command and the caller get one SIGINT each.  The
# command outlasts a --kill-after of 0.1.
counts_one_ctrl_c() {
  rm -f end
  types "count $1"
  [[ $1 != *read\ * ]] || presses 'line\n'
  sees ready
  presses '\x03'
  sees signaled
  pass_ms 300
  touch end
  sees '^command got 1\ncaller got 1$'
  prompts 0
}

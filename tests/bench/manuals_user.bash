# shellcheck shell=bash
# manuals_user.bash: the restricted user of rlock-admin(7).  It needs redis.bash and RLOCK_TESTS.

# shellcheck source=tests/docs/docs.bash
source "$RLOCK_TESTS/docs/docs.bash"

# add_manuals_user RULES...: adds the user jobs, with the password `secret` and with these changes
# to its permissions.
add_manuals_user() {
  [[ $(eval "$(setuser_command <"$MANUAL/rlock-admin.7")") == OK && $(r acl setuser jobs "$@") == OK ]]
}

/* Preloaded into initdb, which refuses a user that is not in /etc/passwd. Containers often run as such a user. */
#include <pwd.h>
#include <unistd.h>

struct passwd *getpwuid(uid_t uid) {
  static struct passwd user = {.pw_name = "postgres", .pw_passwd = "", .pw_gecos = "", .pw_dir = "/", .pw_shell = "/bin/sh"};
  user.pw_uid = uid;
  user.pw_gid = getgid();
  return &user;
}

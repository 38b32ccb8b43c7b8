// With LD_PRELOAD, gives each Unix socket the send buffer that it has on macOS. Most large writes are then partial.
#include <sys/socket.h>
#include <sys/syscall.h>
#include <unistd.h>

static void shrink_if_unix(int fd) {
  int domain = AF_UNSPEC;
  getsockopt(fd, SOL_SOCKET, SO_DOMAIN, &domain, &(socklen_t){sizeof(int)});
  if (domain == AF_UNIX) {
    // Linux doubles this value.
    setsockopt(fd, SOL_SOCKET, SO_SNDBUF, &(int){4096}, sizeof(int));
  }
}

int connect(int fd, const struct sockaddr *to, socklen_t size) {
  shrink_if_unix(fd);
  return syscall(SYS_connect, fd, to, size);
}

int accept(int fd, struct sockaddr *from, socklen_t *size) {
  int accepted = syscall(SYS_accept, fd, from, size);
  if (accepted >= 0) {
    shrink_if_unix(accepted);
  }
  return accepted;
}

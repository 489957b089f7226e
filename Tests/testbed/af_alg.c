// Opens an AF_ALG socket, and exits with the error number or 0. It needs no C library, so it also builds with -m32.
// There it calls socketcall(2), whose arguments seccomp cannot read.
enum { AF_ALG = 38, SOCK_SEQPACKET = 5 };

void _start(void) {
    long result;
#ifdef __i386__
    long arguments[] = {AF_ALG, SOCK_SEQPACKET, 0};
    __asm__ volatile("int $0x80" : "=a"(result) : "a"(102), "b"(1), "c"(arguments) : "memory");
    __asm__ volatile("int $0x80" : : "a"(1), "b"(result < 0 ? -result : 0));
#else
    __asm__ volatile("syscall" : "=a"(result) : "a"(41), "D"(AF_ALG), "S"(SOCK_SEQPACKET), "d"(0) : "rcx", "r11");
    __asm__ volatile("syscall" : : "a"(60), "D"(result < 0 ? -result : 0));
#endif
}

/// The system calls that Docker's default seccomp profile knows, by subject.
///
/// Source: docs.docker.com/engine/security/seccomp and the profile of Docker 28; syscalls(2).
enum SystemCalls {
    /// Calls that every container may make.
    static let common: [String] = words(
        processes, memory, signals, time, scheduling, users, descriptors, paths, attributes, waiting, sockets, messages,
        limits)

    private static let processes = """
        arch_prctl capget capset execve execveat exit exit_group fork get_robust_list get_thread_area getpgid getpgrp getpid
        getppid getsid gettid kill landlock_add_rule landlock_create_ruleset landlock_restrict_self modify_ldt pause
        pidfd_open pidfd_send_signal prctl process_mrelease process_vm_readv process_vm_writev ptrace restart_syscall
        riscv_hwprobe rseq seccomp set_robust_list set_thread_area set_tid_address setpgid setsid tgkill tkill uretprobe vfork
        wait4 waitid waitpid
        """
    private static let memory = """
        brk cachestat madvise map_shadow_stack membarrier memfd_create memfd_secret mincore mlock mlock2 mlockall mmap mmap2
        mprotect mremap mseal msync munlock munlockall munmap pkey_alloc pkey_free pkey_mprotect remap_file_pages shmat shmctl
        shmdt shmget
        """
    private static let signals = """
        rt_sigaction rt_sigpending rt_sigprocmask rt_sigqueueinfo rt_sigreturn rt_sigsuspend rt_sigtimedwait
        rt_sigtimedwait_time64 rt_tgsigqueueinfo sigaltstack signalfd signalfd4 sigprocmask sigreturn
        """
    private static let time = """
        adjtimex alarm clock_adjtime clock_adjtime64 clock_getres clock_getres_time64 clock_gettime clock_gettime64
        clock_nanosleep clock_nanosleep_time64 getitimer gettimeofday nanosleep setitimer time timer_create timer_delete
        timer_getoverrun timer_gettime timer_gettime64 timer_settime timer_settime64 timerfd_create timerfd_gettime
        timerfd_gettime64 timerfd_settime timerfd_settime64 times
        """
    private static let scheduling = """
        futex futex_requeue futex_time64 futex_wait futex_waitv futex_wake getcpu getpriority ioprio_get ioprio_set
        sched_get_priority_max sched_get_priority_min sched_getaffinity sched_getattr sched_getparam sched_getscheduler
        sched_rr_get_interval sched_rr_get_interval_time64 sched_setaffinity sched_setattr sched_setparam sched_setscheduler
        sched_yield setpriority
        """
    private static let users = """
        getegid getegid32 geteuid geteuid32 getgid getgid32 getgroups getgroups32 getresgid getresgid32 getresuid getresuid32
        getuid getuid32 setfsgid setfsgid32 setfsuid setfsuid32 setgid setgid32 setgroups setgroups32 setregid setregid32
        setresgid setresgid32 setresuid setresuid32 setreuid setreuid32 setuid setuid32
        """
    private static let descriptors = """
        _llseek close close_range copy_file_range dup dup2 dup3 fadvise64 fadvise64_64 fallocate fcntl fcntl64 fdatasync flock
        fsync ftruncate ftruncate64 getdents getdents64 io_cancel io_destroy io_getevents io_pgetevents io_pgetevents_time64
        io_setup io_submit ioctl lseek pipe pipe2 pread64 preadv preadv2 pwrite64 pwritev pwritev2 read readahead readv
        sendfile sendfile64 splice sync sync_file_range syncfs tee vmsplice write writev
        """
    private static let paths = """
        access chdir creat faccessat faccessat2 fanotify_mark fchdir getcwd inotify_add_watch inotify_init inotify_init1
        inotify_rm_watch link linkat listmount mkdir mkdirat mknod mknodat name_to_handle_at open openat openat2 readlink
        readlinkat rename renameat renameat2 rmdir statmount symlink symlinkat truncate truncate64 umask unlink unlinkat
        """
    private static let attributes = """
        chmod chown chown32 fchmod fchmodat fchmodat2 fchown fchown32 fchownat fgetxattr flistxattr fremovexattr fsetxattr fstat
        fstat64 fstatat64 fstatfs fstatfs64 futimesat getxattr getxattrat lchown lchown32 lgetxattr listxattr listxattrat
        llistxattr lremovexattr lsetxattr lstat lstat64 newfstatat removexattr removexattrat setxattr setxattrat stat stat64
        statfs statfs64 statx utime utimensat utimensat_time64 utimes
        """
    private static let waiting = """
        _newselect epoll_create epoll_create1 epoll_ctl epoll_ctl_old epoll_pwait epoll_pwait2 epoll_wait epoll_wait_old eventfd
        eventfd2 poll ppoll ppoll_time64 pselect6 pselect6_time64 select
        """
    private static let sockets = """
        accept accept4 bind connect getpeername getsockname getsockopt listen recv recvfrom recvmmsg recvmmsg_time64 recvmsg send
        sendmmsg sendmsg sendto setsockopt shutdown socketcall socketpair
        """
    private static let messages = """
        ipc mq_getsetattr mq_notify mq_open mq_timedreceive mq_timedreceive_time64 mq_timedsend mq_timedsend_time64 mq_unlink
        msgctl msgget msgrcv msgsnd semctl semget semop semtimedop semtimedop_time64
        """
    private static let limits = "getrandom getrlimit getrusage prlimit64 setrlimit sysinfo ugetrlimit uname"

    /// Calls of this processor's architecture.
    static let ofProcessor: [String] = {
        #if arch(arm64)
            words("arm_fadvise64_64 arm_sync_file_range breakpoint cacheflush set_tls sync_file_range2")
        #elseif arch(powerpc64le)
            words("swapcontext sync_file_range2")
        #elseif arch(s390x)
            words("s390_pci_mmio_read s390_pci_mmio_write s390_runtime_instr")
        #elseif arch(riscv64)
            words("riscv_flush_icache")
        #else
            []
        #endif
    }()

    /// Calls that need a capability.
    static let byCapability: [(capability: String, calls: [String])] = [
        (
            "CAP_SYS_ADMIN",
            words(
                """
                bpf clone clone3 fanotify_init fsconfig fsmount fsopen fspick lookup_dcookie lsm_get_self_attr lsm_list_modules
                lsm_set_self_attr mount mount_setattr move_mount open_tree perf_event_open quotactl quotactl_fd setdomainname
                sethostname setns syslog umount umount2 unshare
                """)
        ),
        ("CAP_BPF", ["bpf"]),
        ("CAP_DAC_READ_SEARCH", ["open_by_handle_at"]),
        ("CAP_PERFMON", ["perf_event_open"]),
        ("CAP_SYSLOG", ["syslog"]),
        ("CAP_SYS_BOOT", ["reboot"]),
        ("CAP_SYS_CHROOT", ["chroot"]),
        ("CAP_SYS_MODULE", ["delete_module", "finit_module", "init_module"]),
        ("CAP_SYS_NICE", ["get_mempolicy", "mbind", "set_mempolicy", "set_mempolicy_home_node"]),
        ("CAP_SYS_PACCT", ["acct"]),
        ("CAP_SYS_PTRACE", ["kcmp", "pidfd_getfd", "process_madvise"]),
        ("CAP_SYS_RAWIO", ["ioperm", "iopl"]),
        ("CAP_SYS_TIME", ["clock_settime", "clock_settime64", "settimeofday", "stime"]),
        ("CAP_SYS_TTY_CONFIG", ["vhangup"]),
    ]

    /// Calls that no container may make. Programs hear that it is forbidden, not that it does not exist.
    static let forbidden = words(
        """
        _sysctl add_key create_module get_kernel_syms io_uring_enter io_uring_register io_uring_setup kexec_file_load kexec_load
        keyctl migrate_pages move_pages nfsservctl pivot_root query_module request_key swapoff swapon sysfs uselib userfaultfd
        ustat vm86 vm86old vserver
        """)

    private static func words(_ texts: String...) -> [String] {
        texts.flatMap { $0.split(whereSeparator: \.isWhitespace).map(String.init) }
    }
}

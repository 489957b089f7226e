import Testing

@testable import Engine

struct StartFailureTests {
    /// The messages of crun 1.8 and 1.28.
    private static let cases: [(message: String, translated: String, exitCode: Int32)] = [
        (
            "executable file `app` not found in $PATH: No such file or directory",
            #"exec: "app": executable file not found in $PATH"#, 127
        ),
        (
            "executable file `/bin/app` not found in $PATH: No such file or directory",
            #"exec: "/bin/app": stat /bin/app: no such file or directory"#, 127
        ),
        (
            "executable file `/bin/app` not found: No such file or directory",
            #"exec: "/bin/app": stat /bin/app: no such file or directory"#, 127
        ),
        ("open executable: Permission denied", "exec: permission denied", 126),
        (
            "the path `/etc/passwd` exists but it is not executable: Operation not permitted",
            #"exec: "/etc/passwd": permission denied"#, 126
        ),
        ("the path `/etc` is not a regular file: Operation not permitted", #"exec: "/etc": permission denied"#, 126),
        ("mount `/a` to `/b`: No such file or directory", "mount `/a` to `/b`: No such file or directory", 128),
    ]

    @Test(arguments: cases) func crunErrorsGetDockersWordingAndExitCode(
        message: String, translated: String, exitCode: Int32
    ) {
        #expect(Conmon.readable(message) == translated)
        #expect(StartFailure.containerExitCode(translated) == exitCode)
    }
}

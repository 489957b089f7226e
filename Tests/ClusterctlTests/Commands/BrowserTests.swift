import Testing

@testable import clusterctl

@Suite struct BrowserTests {
    @Test(
        arguments: [
            (["BROWSER": "firefox --new-tab:lynx"], ["firefox", "--new-tab", "LINK"]),
            (["BROWSER": "chromium --app=%s"], ["chromium", "--app=LINK"]),
            (["BROWSER": "", "WAYLAND_DISPLAY": "wayland-0"], ["xdg-open", "LINK"]), ([:], nil),
        ] as [([String: String], [String]?)])
    func commandComesFromTheVariableOrTheDesktop(environment: [String: String], command: [String]?) {
        #expect(Browser.command(opening: "LINK", environment) == command)
    }
}

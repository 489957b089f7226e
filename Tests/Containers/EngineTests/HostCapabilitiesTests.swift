import DockerAPI
import Testing

@testable import Engine

struct HostCapabilitiesTests {
    @Test("the bounding set by its bits; what is no set is none")
    func parsed() {
        #expect(HostCapabilities.parse("Name:\tx\nCapBnd:\t0000000000000003\n") == ["CAP_CHOWN", "CAP_DAC_OVERRIDE"])
        #expect(HostCapabilities.parse("CapBnd:\t000001ffffffffff") == Capabilities.all.sorted())
        for damaged in ["", "CapBnd:", "CapBnd:\txyz", "CapBnd:\t11112222333344445"] {
            #expect(HostCapabilities.parse(damaged) == nil)
        }
    }
}

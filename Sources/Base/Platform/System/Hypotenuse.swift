/// Replaces hypotf(3) of the C library, so that the programs also run with glibc 2.34 (RHEL 9).
///
/// Martlet does not call it. Swift's static Glibc module refers to it, and the linker would choose the version of glibc 2.35.
@_cdecl("hypotf")
public func hypotenuse(_ x: Float, _ y: Float) -> Float {
    if x.isInfinite || y.isInfinite { return .infinity }
    return Float((Double(x) * Double(x) + Double(y) * Double(y)).squareRoot())
}

"""A browser at the lab's page."""
from browser import Browser
from support.shop import TEST_ALL

# Without a graphics card, the page's 30 frames a second keep a core busy.
FEW_FRAMES = '{const every = setInterval; window.setInterval = (draw, ms) => every(draw, 10 * ms)}'


class LabBrowser(Browser):
    def __init__(self, demo):
        super().__init__(f'http://{demo.address}', height=720)
        if not TEST_ALL:
            self.run_first(FEW_FRAMES)
